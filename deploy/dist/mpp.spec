# Packs the tree that deploy/package.sh laid out.
Name: mpp
Version: %{mpp_version}
Release: 1
Summary: Keeps MySQL and MariaDB services alive across sites
License: Apache-2.0
BuildArch: noarch
AutoReqProv: no
Requires(pre): shadow-utils
Requires: (java-25-headless or java-headless >= 1:25), bash, gawk, shadow-utils, util-linux, systemd

%global __os_install_post %{nil}
%global _build_id_links none

%description
One process a site watches that site's servers and agrees with the other sites
on the one server that takes writes. All others are made read-only, and DNS, a
health check or both lead the applications.

%install
mkdir -p %{buildroot}
cp -a %{tree}/. %{buildroot}

# Before the files: they are unpacked with this owner, under a node that goes on running in an upgrade.
%pre
getent passwd mpp >/dev/null ||
  useradd --system --user-group --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp

%post
if [ "$1" -eq 1 ]; then systemctl preset mpp.service >/dev/null 2>&1 || :; fi

# Only now are the jars of the version before gone. What does not run is not restarted.
%posttrans
/usr/lib/mpp/lib/after-install.sh upgrade

%preun
if [ "$1" -eq 0 ]; then systemctl --no-reload disable --now mpp.service >/dev/null 2>&1 || :; fi

%files
%defattr(-,root,root)
%config(noreplace) /etc/default/mpp
%attr(0750,root,mpp) %dir /etc/mpp
/etc/mpp/data
/usr/bin/mpp
/usr/lib/mpp
/usr/lib/systemd/system/mpp.service
/usr/share/bash-completion/completions/mpp
/usr/share/doc/mpp
/usr/share/man/man1/mpp*.1.gz
%attr(0750,mpp,mpp) %dir /var/lib/mpp
