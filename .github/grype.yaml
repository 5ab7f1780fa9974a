# Advisories that the vulnerability scan accepts. A comment gives the assessment of each group.
# A rule for the copy of Netty in Ratis names its version, so that it does not hide the same fault in MPP's own Netty.
ignore:
  # HTTP/1, SPDY, WebSocket, proxies and TLS server name handling, none of which the lease store uses.
  # MPP identifies peers with its own certificate check. No Ratis release includes a newer Netty.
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
  # These let an attacker consume CPU time and memory through the inter-site ports.
  # With TLS, the attacker needs a certificate of the deployment.
  - {vulnerability: CVE-2026-75596, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93492, package: {version: 4.1.136.Final}}
  - {vulnerability: CVE-2026-93579, package: {version: 4.1.136.Final}}
  # MPP uses the library to write JSON, and does not bind untrusted JSON to objects.
  - {vulnerability: CVE-2026-83557, package: {name: jackson-databind}}
  - {vulnerability: CVE-2026-110879, package: {name: jackson-databind}}
  - {vulnerability: CVE-2026-19032, package: {name: jackson-databind}}
  # Neither affected Reactor operator is used.
  - {vulnerability: CVE-2026-47857, package: {name: reactor-core}}
  - {vulnerability: CVE-2026-47863, package: {name: reactor-core}}
  # These apply only to a SiftingAppender in a custom logback.xml.
  - {vulnerability: CVE-2026-19880, package: {name: logback-classic}}
  - {vulnerability: CVE-2026-104721, package: {name: logback-classic}}
