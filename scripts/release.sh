#!/usr/bin/env bash
# Builds the release. docs/releasing.md describes the procedure and the design.
set -euo pipefail
umask 022
export LC_ALL=C.UTF-8 TZ=UTC

home=$(dirname "$(dirname "$(readlink -f "$0")")")
parts=$home/deploy/dist
libraries=$home/deploy/target/runtime
work=$home/deploy/target/staging
out=$home/deploy/target/dist
# shellcheck source=.mvn/wrapper/find-jdk.sh
source "$home/.mvn/wrapper/find-jdk.sh"
# shellcheck source=scripts/prerequisites.sh
source "$home/scripts/prerequisites.sh"
# shellcheck source=scripts/bundled-runtime.sh
source "$home/scripts/bundled-runtime.sh"

print_usage() {
  cat <<'END'
Usage: scripts/release.sh [OPTION...]
Writes the packages, archives, client library, SBOM, release notes and checksums to deploy/target/dist.
Build plugins run with your permissions, so keep the signing key on another machine or account.
  --tag TAG     Require that TAG names this commit and the Maven version, and that no file is modified.
  --portable    Skip the deb, the rpm and the x86-64 archive, which bundle Java. Works with any JDK 25.
  --driver-source FILE
                Attach FILE, a tar.gz archive, as the source code of MySQL Connector/J. Without this option, --tag
                downloads the source code, and other builds omit it and must not be distributed.
  --built       Reuse the jars of the previous run.
END
}

parse_options() {
  tag='' portable='' built='' driver_source=''
  while (($# > 0)); do
    case $1 in
      --tag) tag=${2:?--tag requires a name} && shift ;;
      --driver-source) driver_source=$(realpath -e "${2:?--driver-source requires a file}") && shift ;;
      --portable) portable=true ;;
      --built) built=true ;;
      -h | --help) print_usage && exit ;;
      *) fail "Unknown option $1." "$(print_usage)" ;;
    esac
    shift
  done
  [[ -z $tag || -z $built ]] || fail "--tag requires a new build. Remove --built."
}

# read_pom ELEMENT: prints the text of the first such element in the root POM.
read_pom() {
  sed -n "/<$1>/{s|.*<$1>\(.*\)</.*|\1|p;q}" pom.xml
}

print_release_notes() {
  awk -v version="${version%%-*}" '/^## / { selected = ($2 == version) } selected' CHANGELOG.md |
    sed -E 's|\[([^]]*)\]\([^):]*\)|\1|g' # Relative links do not work on a release page.
}

check_tag() {
  [[ $tag == "v$version" && $version != *-SNAPSHOT ]] ||
    fail "Cannot release the Maven version $version as $tag. Set the version as described in docs/releasing.md."
  [[ $(git rev-parse -q --verify "$tag^{commit}") == "$(git rev-parse HEAD)" && -z $(git status --porcelain) ]] ||
    fail "The working tree differs from the tag $tag. Build from a fresh clone of that tag."
  [[ -n $(print_release_notes) ]] || fail "CHANGELOG.md has no release notes. Add the section '## ${version%%-*}'."
}

install_tools() {
  [[ -n $portable ]] || check_runtime_sources
  require_build_tools
  [[ -z $tag ]] || require_program curl curl curl
  if [[ -z $portable ]]; then
    require_program rpmbuild rpm rpm-build
    require_program zip zip zip
    require_program jq jq jq
  fi
  install_missing
  find_jdk || exit 2
}

build_jars() {
  # Remove outdated jars, and the classes and resources of deleted sources.
  rm -rf "$libraries" {.,node,chaos-tests}/*/target/{classes,maven-status}
  ./mvnw -B -ntp -q -P dist -pl deploy,chaos-tests/lab,client -am package -Dmaven.test.skip=true </dev/null
}

# install_manual DIR
install_manual() {
  local broken_links former page
  install -m 644 LICENSE README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md "$1"
  cp -R docs "$1"
  install -D -m 644 -t "$1/docs/reference/proto/mpp/v1" proto/src/main/protobuf/mpp/v1/{operator,site_view}.proto
  # The configuration files of earlier releases name pages that have since been merged.
  sed -nE 's/^ +([a-z/0-9-]+\.md): ([a-z/0-9#.-]+)$/\1 \2/p' mkdocs.yml | while read -r former page; do
    echo "This page has moved to [$page](../$page)." >"$1/docs/$former"
  done
  broken_links=$(cd "$1" && grep -roE --include='*.md' '\]\([^):# ]+[)#]' . | while IFS=: read -r file link; do
    link=${link#*(}
    [[ -e ${file%/*}/${link%?} ]] || echo "  $file: ${link%?}"
  done)
  [[ -z $broken_links ]] || fail "Correct these links to files that are not packaged:" "$broken_links"
}

# install_licenses DIR
install_licenses() {
  install -m 644 NOTICE "$1"
  tar --exclude '*.ftl' -cf - licenses | tar -C "$1" -xf -
  install -m 644 deploy/target/THIRD-PARTY.txt "$1/licenses"
}

# Prints the SPDX expression for everything in the packages.
print_package_license() {
  { echo Apache-2.0 && sed -n 's/^  License: *//p' deploy/target/THIRD-PARTY.txt && echo "$runtime_licenses"; } |
    sed 's/ AND /\n/g' | sort -u | sed '/ /s/.*/(&)/' | paste -sd , | sed 's/,/ AND /g'
}

# The GPL requires the driver's source code with its build scripts, which a sources jar would lack.
attach_driver_source() {
  local driver_version file built_version
  driver_version=$(read_pom connector-j.version)
  file=$out/mysql-connector-j-$driver_version-source.tar.gz
  if [[ -n $driver_source ]]; then
    install -m 644 "$driver_source" "$file"
  elif [[ -n $tag ]]; then
    curl -fsSL --retry 3 -o "$file" \
      "https://github.com/mysql/mysql-connector-j/archive/refs/tags/$driver_version.tar.gz" ||
      fail "Cannot download the source code of MySQL Connector/J $driver_version." \
        "Download it from https://dev.mysql.com/downloads/connector/j/, and pass it with --driver-source."
  else
    echo "This build lacks the source code of MySQL Connector/J, so do not distribute it. See --driver-source."
    return
  fi
  built_version=$(tar -xzOf "$file" --wildcards --no-wildcards-match-slash '*/build.xml' |
    sed -nE 's/.*name="com.mysql.cj.build.driver.version.(major|minor|subminor)" value="([0-9]+)".*/\2/p' |
    paste -sd .) || true
  [[ $built_version == "$driver_version" ]] ||
    fail "The archive is not the source code of MySQL Connector/J $driver_version." \
      "Its build.xml has the version '$built_version'. Pass the right archive with --driver-source."
}

# extract_router_libraries LIB: lets the router start where no writable directory allows execution.
extract_router_libraries() (
  cd "$1"
  for jar in netty-transport-native-epoll-*-linux-*.jar; do
    "$JAVA_HOME/bin/jar" --extract --file "$jar" META-INF/native
  done
  mv META-INF/native .
  rmdir META-INF
)

# assemble_distribution DIR: creates the contents of the portable archive.
assemble_distribution() {
  install -D -m 755 -t "$1/bin" "$parts"/{mpp,mpp-lab,mpp-seed-ssh,mpp-stop-hook}
  ln -s bin/mpp "$1/mpp" # The demo and its guide suggest commands that start with ./mpp.
  install -D -m 644 -t "$1/lib" "$libraries"/*.jar .mvn/wrapper/find-jdk.sh "$parts"/{java-options,find-demo}.sh
  install -m 755 "$parts"/create-{aot,command}-cache.sh "$1/lib"
  extract_router_libraries "$1/lib"
  install -D -m 644 -t "$1/lab" "${lab_jars[@]}"
  install -D -m 644 -t "$1/client" "$client_jar"
  install -D -m 644 -t "$1/conf" "$parts"/{mpp.example.yml,mpp{,-router}.service,mpp.default,mpp-started.target,database-unit.conf}
  tar -C deploy --dereference --exclude target --exclude node_modules --exclude __pycache__ -cf - ansible integrations monitoring | tar -C "$1" -xf -
  cp -R client/examples "$1/client"
  install_manual "$1"
  install -m 644 deploy/target/bom.json "$1/libraries.cdx.json"
  install_licenses "$1"
  mkdir "$1"/{completion,man}
  "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 -cp "$1/lib/*" "$parts/CommandPages.java" "$1/completion/mpp" "$1/man"
}

# normalize_metadata DIR: makes timestamps and permissions independent of the build environment.
normalize_metadata() {
  chmod -R u=rwX,go=rX "$1"
  find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
}

# print_archive DIR: checks that the distribution starts, and writes it to standard output as a tar archive.
print_archive() {
  MPP_CACHE='' MPP_JAVA_HOME='' "$1/bin/mpp" --version >&2
  normalize_metadata "$1"
  tar -C "${1%/*}" --sort=name --format=gnu --owner=0 --group=0 --numeric-owner -cf - "${1##*/}"
}

# assemble_package_tree DISTRIBUTION TREE: moves the distribution into the directory layout of the deb and the rpm.
assemble_package_tree() {
  local tree=$2 installed=$2/usr/lib/mpp unit
  mkdir -p "$tree"/{etc/default,etc/mpp,usr/bin,usr/lib/systemd/system,var/lib/mpp} \
    "$tree"/usr/share/{bash-completion,doc/mpp,man}
  mv "$1" "$installed"
  rm "$installed"/{mpp,lib/find-demo.sh}
  install -m 755 "$parts/after-install.sh" "$installed/lib"
  mv "$installed/man" "$tree/usr/share/man/man1"
  gzip -n "$tree"/usr/share/man/man1/*.1
  mv "$installed/completion" "$tree/usr/share/bash-completion/completions"
  mv "$installed"/conf/{mpp.service,mpp-router.service,mpp-started.target} "$tree/usr/lib/systemd/system"
  for unit in {mariadb,mysql,mysqld}{,@}; do
    install -D -m 644 "$parts/database-unit.conf" "$tree/usr/lib/systemd/system/$unit.service.d/mpp.conf"
  done
  mv "$installed/conf/mpp.default" "$tree/etc/default/mpp"
  ln -s ../lib/mpp/bin/{mpp,mpp-seed-ssh} "$tree/usr/bin"
  # The default `data-dir` is data/SITE beside mpp.yml.
  ln -s /var/lib/mpp "$tree/etc/mpp/data"
  cat >"$tree/usr/share/doc/mpp/copyright" <<'END'
MPP is under the Apache License 2.0: /usr/lib/mpp/LICENSE.
The package also contains third-party libraries and a Java runtime, some of them under the GPL version 2.
Notices, and where to get the source code: /usr/lib/mpp/NOTICE.
Licence texts: /usr/lib/mpp/licenses, where THIRD-PARTY.txt lists the libraries.
END
  normalize_metadata "$tree"
}

# pack_rpm TREE
pack_rpm() {
  rpmbuild -bb --quiet --target x86_64 --define "_topdir $work/rpm" --define "_rpmdir $out" \
    --define "_build_name_fmt mpp-$version.x86_64.rpm" --define "_binary_payload w6.gzdio" \
    --define "tree $1" --define "mpp_version $package_version" --define "_buildhost localhost" \
    --define "mpp_license $(print_package_license)" \
    --define "use_source_date_epoch_as_buildtime 1" --define "clamp_mtime_to_source_date_epoch 1" "$parts/mpp.spec"
}

# pack_deb TREE: adds the directory DEBIAN to the tree.
pack_deb() {
  local size_kib
  size_kib=$(find "$1" -type f -printf '%s\n' | awk '{ all += int(($1 + 1023) / 1024) } END { print all }')
  install -D -m 755 -t "$1/DEBIAN" "$parts"/debian/{preinst,postinst,prerm,postrm}
  sed "s/@VERSION@/$package_version/; s/@SIZE@/$size_kib/" "$parts/debian/control" >"$1/DEBIAN/control"
  echo /etc/default/mpp >"$1/DEBIAN/conffiles"
  (cd "$1" && find etc usr -type f -print0 | sort -z | xargs -0 md5sum) >"$1/DEBIAN/md5sums"
  normalize_metadata "$1"
  chmod 600 "$1/etc/default/mpp"
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$1" "$out/mpp_${version}_amd64.deb" >/dev/null
}

parse_options "$@"
cd "$home"
version=$(read_pom version)
# The tilde makes dpkg and rpm sort a pre-release before its release.
package_version=${version//-/\~}
# Give all files the timestamp that the jar entries have.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date -d "$(read_pom project.build.outputTimestamp)" +%s)}
client_jar=client/target/mpp-client-$version.jar
lab_jars=(chaos-tests/lab/target/{mpp-lab,lib/mpp-database-fixture}-"$version".jar)
distribution=$work/mpp-$version

[[ -z $tag ]] || check_tag
install_tools
if [[ -z $built ]]; then
  echo "Compiling MPP $version"
  build_jars
fi
for file in "$libraries/mpp-cli-$version.jar" "$client_jar" "${lab_jars[@]}" deploy/target/{bom.json,THIRD-PARTY.txt}; do
  [[ -f $file ]] || fail "$file is missing. Run the command without --built."
done
rm -rf "$work" "$out"
mkdir -p "$work" "$out"
attach_driver_source

echo "Building the portable archive"
assemble_distribution "$distribution"
print_archive "$distribution" | gzip -n >"$out/mpp-$version-portable.tar.gz"
if [[ -z $portable ]]; then
  echo "Linking the Java runtime"
  bundle_runtime "$distribution"
fi
cp "$distribution/libraries.cdx.json" "$out/mpp-$version.cdx.json"
if [[ -z $portable ]]; then
  echo "Building the archive and the packages for x86-64"
  print_archive "$distribution" | gzip -n >"$out/mpp-$version-linux-x86_64.tar.gz"
  assemble_package_tree "$distribution" "$work/tree"
  pack_rpm "$work/tree"
  pack_deb "$work/tree"
fi
rm -rf "$work"
cp "$client_jar" "$out"
print_release_notes >"$out/RELEASE-NOTES.md"
checksums=$(cd "$out" && sha256sum -- *)
echo "$checksums" >"$out/SHA256SUMS"
echo "The release is in $out:"
ls -1sh "$out"
echo "To sign it, run this command where the key is: minisign -S -s KEY_FILE -t 'MPP $version' -m SHA256SUMS"
