#!/bin/bash
# The command of wurstmeister's Kafka image.
exec kz container run kafka
