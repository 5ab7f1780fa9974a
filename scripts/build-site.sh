#!/usr/bin/env bash
# Builds the documentation site in the directory `site`, and fails on broken links. Installs MkDocs if it is missing.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."
source scripts/prerequisites.sh

require_program mkdocs mkdocs mkdocs
require_program mkdocs mkdocs-material mkdocs-material
require_program mkdocs mkdocs-redirects python3-mkdocs-redirects
install_missing
exec mkdocs build --strict
