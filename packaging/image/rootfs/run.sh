#!/bin/bash
# The short name of Bitnami's command, which its Helm charts use.
exec kz container run
