#!/bin/bash
# The set-up step of Bitnami's image.
exec kz container configure zookeeper
