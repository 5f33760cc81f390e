#!/bin/bash
# The entry point of Bitnami's image. run.sh does all of the set-up.
if [ $# -eq 0 ]; then exec /opt/bitnami/scripts/kafka/run.sh; fi
exec "$@"
