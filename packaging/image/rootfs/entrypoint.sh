#!/bin/bash
# The short name of Bitnami's entry point, which its Helm charts use.
if [ $# -eq 0 ]; then exec kz container run; fi
exec "$@"
