#!/bin/sh
# Creates what compose.yaml needs: a certificate authority, a certificate for localhost, and random passwords. Needs OpenSSL 3.
set -eu
cd "$(dirname "$0")"
if [ -e secrets/ca.pem ]; then
  echo "The secrets already exist. To replace them, remove $PWD/secrets first." >&2
  exit 1
fi

umask 077
mkdir -p secrets/broker
chmod 700 secrets
password=$(openssl rand -hex 16)
echo "ADMIN_PASSWORD=$password" > .env
cd secrets

key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
# shellcheck disable=SC2086
openssl req -x509 $key -days 365 -subj /CN=example-ca -keyout ca.key -out ca.pem
# shellcheck disable=SC2086
openssl req -x509 $key -days 365 -subj /CN=localhost -keyout broker.key -out broker.pem -CA ca.pem -CAkey ca.key \
  -addext subjectAltName=DNS:localhost -addext basicConstraints=CA:FALSE
openssl rand -hex 16 > broker/keystore-password
openssl pkcs12 -export -in broker.pem -inkey broker.key -passout file:broker/keystore-password -out broker/broker.p12
cp ca.pem broker/

# The container's user must be able to read its directory. On this machine, the mode of secrets/ keeps other users out.
chmod -R a+rX broker

cat > admin.properties << EOF
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=$PWD/ca.pem
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="$password";
EOF
echo "Created .env and secrets/. Clients connect with the settings in secrets/admin.properties."
