# shellcheck shell=bash
# Adds a Java runtime for Linux on x86-64 to a distribution. Sourced by release.sh, which sets $parts. See docs/releasing.md.

public_cas=/usr/share/ca-certificates/mozilla

# The licences of the runtime, of the third-party code that its directory `legal` lists, and of Mozilla's CA list.
# shellcheck disable=SC2034 # release.sh reads it
runtime_licenses="GPL-2.0-only WITH Classpath-exception-2.0 AND Apache-2.0 AND BSD-2-Clause AND BSD-3-Clause AND FTL"
runtime_licenses+=" AND IJG AND libpng-2.0 AND MIT AND MPL-2.0 AND Unicode-3.0 AND W3C AND Zlib"

# The runtime has every JDK module except these development tools, desktop extras and non-English locales, so a new
# library needs no change here. jdeps would miss modules that a library loads through reflection or as a service.
excluded_modules=(
  accessibility compiler editpad 'graal.*' hotspot.agent 'incubator.*' 'internal.*' jartool javadoc jconsole jdeps jdi
  jdwp.agent jlink jpackage jshell jsobject jstatd localedata unsupported.desktop
)

# A Linux distribution's own JDK is linked against that distribution's libraries, and may not run elsewhere.
check_runtime_sources() {
  local alternative="To build only the archive without Java, pass --portable."
  [[ $(uname -sm) == "Linux x86_64" && -d $public_cas ]] ||
    fail "Building the packages requires Debian or Ubuntu on x86-64, with ca-certificates installed." "$alternative"
  if ! find_jdk 2>/dev/null || ! grep -q '^IMPLEMENTOR="Eclipse Adoptium"' "$JAVA_HOME/release"; then
    fail "The bundled runtime requires Eclipse Temurin 25. Install that JDK, and set JAVA_HOME." "$alternative"
  fi
}

# link_runtime DIR
link_runtime() {
  local modules
  modules=$("$JAVA_HOME/bin/java" --list-modules | cut -d @ -f 1 |
    grep -vxf <(printf 'jdk.%s\n' "${excluded_modules[@]}") | paste -sd ,)
  "$JAVA_HOME/bin/jlink" --add-modules "$modules" --no-header-files --no-man-pages --output "$1"
  # The default class data sharing archive shortens the start of a JVM that has no AOT cache.
  "$1/bin/java" -Xshare:dump -Xmx256m >/dev/null
  # The router uses compact object headers, which need an archive of their own.
  "$1/bin/java" -Xshare:dump -Xmx256m -XX:+UseCompactObjectHeaders >/dev/null
  # jlink copies the build host's trust store, which may contain private CAs.
  rm -f "$1/lib/security/cacerts"
  "$JAVA_HOME/bin/java" "${parts:?}/TrustStore.java" "$1/lib/security/cacerts" "$public_cas"/*.crt
}

# remove_foreign_native_libraries DIR: keeps only the libraries for Linux on x86-64 in the two largest jars.
remove_foreign_native_libraries() {
  zip -qd "$1"/sqlite-jdbc-*.jar 'org/sqlite/native/*' -x 'org/sqlite/native/Linux/x86_64/*'
  zip -qd "$1"/ratis-thirdparty-misc-*.jar 'META-INF/native/*' -x 'META-INF/native/*_x86_64.so'
}

# add_runtime_to_sbom FILE
add_runtime_to_sbom() {
  local java_version
  java_version=$(sed -n 's/^SEMANTIC_VERSION="\(.*\)"/\1/p' "$JAVA_HOME/release")
  jq --arg version "$java_version" '
    .metadata.component["bom-ref"] as $root
    | (.dependencies[] | select(.ref == $root) | .dependsOn) += ["java-runtime"]
    | .components += [{
        type: "platform", "bom-ref": "java-runtime", publisher: "Eclipse Adoptium", name: "temurin", version: $version,
        purl: "pkg:generic/temurin@\($version | @uri)",
        licenses: [{expression: "GPL-2.0-only WITH Classpath-exception-2.0"}]
      }]' "$1" >"$1.new"
  mv "$1.new" "$1"
}

# bundle_runtime DISTRIBUTION
bundle_runtime() {
  link_runtime "$1/runtime"
  # Identifies the exact build and its source code.
  grep -E '^(IMPLEMENTOR|SOURCE)' "$JAVA_HOME/release" >>"$1/runtime/release"
  cp "$JAVA_HOME/NOTICE" "$1/runtime/legal"
  ln -s ../runtime/legal "$1/licenses/java-runtime"
  remove_foreign_native_libraries "$1/lib"
  add_runtime_to_sbom "$1/libraries.cdx.json"
}
