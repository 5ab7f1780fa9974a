#!/usr/bin/env bash
# Builds the distribution with the Maven profile `dist`. Writes the tar archive, the deb, the rpm (if rpmbuild is
# installed), a CycloneDX SBOM and SHA256SUMS to deploy/target/dist. The build is reproducible.
#   --built   package the output of the previous build
#   --lab     also write mpp-lab-VERSION.tar.gz with the demo, chaos tests, simulator and benchmarks
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
umask 022
export LC_ALL=C TZ=UTC

out=$PWD/deploy/target/dist
parts=$PWD/deploy/dist
libraries=$PWD/deploy/target/runtime

built=
lab=
for option; do
  case $option in
    --built) built=true ;;
    --lab) lab=true ;;
    *) echo "deploy/package.sh: unknown option $option; valid options are --built and --lab" >&2 && exit 2 ;;
  esac
done

if [[ -z $built ]]; then
  rm -rf "$libraries"
  # Otherwise the directories of deleted packages would end up in the jars.
  find {.,node}/*/target/classes -mindepth 1 -type d -empty -delete 2>/dev/null || true
  ./mvnw -B -ntp -q -P dist -pl deploy -am package -Dmaven.test.skip=true -Dspotless.check.skip=true
fi
jar=$(echo "$libraries"/mpp-cli-*.jar)
[[ -f $jar ]] || {
  echo "deploy/package.sh: no previous build found; run again without --built" >&2
  exit 1
}
version=${jar##*/mpp-cli-}
version=${version%.jar}
# The tilde makes dpkg and rpm sort a snapshot before its release.
package_version=${version/-SNAPSHOT/~snapshot}

# Give all files the timestamp that the jar entries have.
timestamp=$(sed -n 's|.*<project.build.outputTimestamp>\(.*\)</.*|\1|p' pom.xml)
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date -d "$timestamp" +%s)}

rm -rf "$out"
home=$out/mpp-$version
mkdir -p "$home"/{bin,lib,conf,docs,man,completion}
install -m 755 "$parts/mpp" "$home/bin/mpp"
install -m 644 "$libraries"/*.jar .mvn/wrapper/find-jdk.sh "$parts/java-options.sh" "$home/lib"
install -m 755 "$parts"/{after-install.sh,create-aot-cache.sh} "$home/lib"
install -m 644 "$parts"/{mpp.example.yml,mpp.service,mpp.default} "$home/conf"
install -D -m 644 -t "$home/integrations" deploy/integrations/*.*
install -m 755 deploy/integrations/mpp-check "$home/integrations"
tar -C deploy/integrations --exclude target --exclude node_modules -cf - clients | tar -C "$home/integrations" -xf -
install -D -m 644 -t "$home/monitoring" deploy/monitoring/*
install -m 644 LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md "$home"
cp -R docs/. "$home/docs"
# Replace links to source files, which are not packaged, with their text.
sed -i 's|\[\([^]]*\)\](\.\./[^)]*)|\1|g' "$home"/docs/*.md
broken_links=$(cd "$home" && grep -roE --include='*.md' '\]\([^):# ]+[)#]' . | while IFS=: read -r file link; do
  link=${link#*(}
  [[ -e ${file%/*}/${link%?} ]] || echo "  $file: ${link%?}"
done)
[[ -z $broken_links ]] || {
  printf 'deploy/package.sh: the documentation links to files that are not packaged:\n%s\n' "$broken_links" >&2
  exit 1
}
install -m 644 deploy/target/bom.json "$home/libraries.cdx.json"
install -m 644 deploy/target/THIRD-PARTY.txt "$home"

# Generate shell completion and manual pages from the command definitions.
source .mvn/wrapper/find-jdk.sh
find_jdk || exit 1
"$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -cp "$home/lib/*" "$parts/CommandPages.java" \
  "$home/completion/mpp" "$home/man"

# normalize_metadata DIR: makes timestamps and permissions independent of the build environment.
normalize_metadata() {
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

normalize_metadata "$home"
tar -C "$out" --sort=name --format=gnu --owner=0 --group=0 --numeric-owner -cf - "mpp-$version" |
  gzip -n >"$out/mpp-$version.tar.gz"

if [[ -n $lab ]]; then
  ./mpp --version >/dev/null
  cp -RL chaos-tests/target/run "$out/mpp-lab-$version"
  normalize_metadata "$out/mpp-lab-$version"
  tar -C "$out" --sort=name --format=gnu --owner=0 --group=0 --numeric-owner -cf - "mpp-lab-$version" |
    gzip -n >"$out/mpp-lab-$version.tar.gz"
  rm -r "$out/mpp-lab-$version"
fi

# Arrange the files in the directory layout of the deb and rpm packages.
tree=$out/tree
mkdir -p "$tree"/{etc/default,etc/mpp,usr/bin,usr/lib/systemd/system,var/lib/mpp} \
  "$tree"/usr/share/{bash-completion/completions,doc/mpp,man/man1}
cp -al "$home" "$tree/usr/lib/mpp"
rm -r "$tree"/usr/lib/mpp/{man,completion}
cp "$home"/man/*.1 "$tree/usr/share/man/man1"
gzip -n "$tree"/usr/share/man/man1/*.1
cp "$home/completion/mpp" "$tree/usr/share/bash-completion/completions/mpp"
mv "$tree/usr/lib/mpp/conf/mpp.service" "$tree/usr/lib/systemd/system"
mv "$tree/usr/lib/mpp/conf/mpp.default" "$tree/etc/default/mpp"
ln -s ../lib/mpp/bin/mpp "$tree/usr/bin/mpp"
# The default `data-dir` is data/SITE beside mpp.yml.
ln -s /var/lib/mpp "$tree/etc/mpp/data"
cat >"$tree/usr/share/doc/mpp/copyright" <<'END'
MPP is under the Apache License 2.0: /usr/lib/mpp/LICENSE.
Third-party libraries and their licences: /usr/lib/mpp/docs/dependencies.md.
END

pack_rpm() {
  normalize_metadata "$tree"
  rpmbuild -bb --quiet --define "_topdir $out/rpm" --define "_rpmdir $out" \
    --define "_build_name_fmt %%{NAME}-%%{VERSION}.%%{ARCH}.rpm" --define "_binary_payload w6.gzdio" \
    --define "tree $tree" --define "mpp_version $package_version" --define "_buildhost localhost" \
    --define "use_source_date_epoch_as_buildtime 1" --define "clamp_mtime_to_source_date_epoch 1" "$parts/mpp.spec"
  rm -rf "$out/rpm"
}

pack_deb() {
  local size
  size=$(find "$tree" -type f -printf '%s\n' | awk '{ all += int(($1 + 1023) / 1024) } END { print all }')
  mkdir "$tree/DEBIAN"
  sed "s/@VERSION@/$package_version/; s/@SIZE@/$size/" "$parts/debian/control" >"$tree/DEBIAN/control"
  echo /etc/default/mpp >"$tree/DEBIAN/conffiles"
  (cd "$tree" && find etc usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
  install -m 755 "$parts"/debian/{preinst,postinst,prerm,postrm} "$tree/DEBIAN"
  normalize_metadata "$tree"
  dpkg-deb --root-owner-group -Zgzip --build "$tree" "$out/mpp_${package_version}_all.deb" >/dev/null
  rm -r "$tree/DEBIAN"
}

if command -v rpmbuild >/dev/null; then pack_rpm; else echo "rpmbuild not found; skipping the .rpm (Debian: apt install rpm)" >&2; fi
if command -v dpkg-deb >/dev/null; then pack_deb; else echo "dpkg-deb not found; skipping the .deb" >&2; fi
rm -rf "$tree"
cp "$home/libraries.cdx.json" "$out/mpp-$version.cdx.json"
cd "$out"
sha256sum ./mpp*.{tar.gz,cdx.json} $(ls ./mpp*.{deb,rpm} 2>/dev/null) >SHA256SUMS
ls -l
