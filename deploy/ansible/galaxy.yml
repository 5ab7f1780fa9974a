---
namespace: mpp
name: cluster
version: 0.3.0-SNAPSHOT
description: Installs and operates MPP, a multi-site cluster manager for MySQL and MariaDB
readme: README.md
authors:
  - The MPP authors
license:
  - Apache-2.0
tags:
  - database
