---
galaxy_info:
  author: The MPP authors
  description: The variables and tasks of MPP's playbooks
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
