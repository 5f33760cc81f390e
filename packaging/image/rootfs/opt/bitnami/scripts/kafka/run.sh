#!/bin/bash
# The command of Bitnami's Kafka image.
exec kz container run kafka
