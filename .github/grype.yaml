# Advisories that the vulnerability scan accepts. docs/dependencies.md has the assessment of each.
# A rule for the copy of Netty in Ratis names its version, so that it does not hide the same fault in MPP's own Netty.
ignore:
  - {vulnerability: CVE-2026-75595, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-62243, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-59903, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-89044, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-100666, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93488, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93491, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93558, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93562, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93565, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93566, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93573, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93574, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93567, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93568, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-75596, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93492, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93579, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-83557, package: {name: jackson-databind}}
  - {vulnerability: CVE-2026-110879, package: {name: jackson-databind}}
  - {vulnerability: CVE-2026-19032, package: {name: jackson-databind}}
  - {vulnerability: CVE-2026-47857, package: {name: reactor-core}}
  - {vulnerability: CVE-2026-47863, package: {name: reactor-core}}
  - {vulnerability: CVE-2026-19880, package: {name: logback-classic}}
  - {vulnerability: CVE-2026-104721, package: {name: logback-classic}}
