# Packages the directory tree prepared by scripts/release.sh.
Name: mpp
Version: %{mpp_version}
Release: 1
Summary: Multi-site cluster manager for MySQL and MariaDB
# MPP itself is under Apache-2.0. The field also covers the bundled libraries and the Java runtime.
License: %{mpp_license}
ExclusiveArch: x86_64
AutoReqProv: no
Requires(pre): shadow-utils
Requires: glibc >= 2.17, bash, coreutils, findutils, gawk, shadow-utils, util-linux, systemd

%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

%description
MPP monitors the database servers at each site, elects one writable server
and keeps all others read-only. It fails over automatically and directs
applications to the writable server through its router, DNS or health checks.
The package includes its own Java runtime.

%install
mkdir -p %{buildroot}
cp -a %{tree}/. %{buildroot}

# Create the user before unpacking the files that it owns. During an upgrade, the node keeps
# running.
%pre
getent group mpp >/dev/null || groupadd --system mpp
getent passwd mpp >/dev/null ||
  useradd --system --gid mpp --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp

%post
if [ "$1" -eq 1 ]; then systemctl preset mpp.service >/dev/null 2>&1 || :; fi

# Restart only after the old version's jars have been removed. A stopped node stays stopped.
%posttrans
/usr/lib/mpp/lib/after-install.sh upgrade

%preun
if [ "$1" -eq 0 ]; then
  for unit in mpp.service mpp-router.socket mpp-router.service; do
    systemctl --no-reload disable --now $unit >/dev/null 2>&1 || :
  done
  rm -rf /usr/lib/mpp/current /usr/lib/mpp/snapshots
fi

# Also makes the database's unit forget the stop hook.
%postun
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then systemctl daemon-reload || :; fi

%files
%defattr(-,root,root)
%attr(0600,root,root) %config(noreplace) /etc/default/mpp
%attr(0750,root,mpp) %dir /etc/mpp
/etc/mpp/data
/usr/bin/mpp
/usr/bin/mpp-seed-ssh
/usr/lib/mpp
/usr/lib/systemd/system/mpp.service
/usr/lib/systemd/system/mpp-router.service
/usr/lib/systemd/system/mpp-started.target
/usr/lib/systemd/system/*.service.d
/usr/share/bash-completion/completions/mpp
%dir /usr/share/doc/mpp
%license /usr/share/doc/mpp/copyright
/usr/share/man/man1/mpp*.1.gz
%attr(0750,mpp,mpp) %dir /var/lib/mpp
