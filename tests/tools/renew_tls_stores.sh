#!/bin/sh
# Regenerates the Java key stores in tests/golden/tls with the JDK's keytool. Passwords: pä$$wörd1 (key.jks), changeit (all others).
set -eu
cd "$(dirname "$0")/../golden/tls"
rm -f ./*.jks ./*.p12
certificate=$(mktemp)
trap 'rm -f "$certificate"' EXIT
make_key() {  # file type password [option]
  keytool ${4:+"$4"} -genkeypair -keystore "$1" -storetype "$2" -storepass "$3" -keypass "$3" -keyalg EC -groupname secp256r1 \
    -sigalg SHA256withECDSA -alias server -dname 'CN=kz test' -validity 36500 2> /dev/null
}
export LC_ALL=C.UTF-8
make_key key.jks JKS 'pä$$wörd1'
make_key key.p12 PKCS12 changeit
make_key legacy.p12 PKCS12 changeit -J-Dkeystore.pkcs12.legacy=true
keytool -exportcert -keystore key.p12 -storepass changeit -alias server -file "$certificate" 2> /dev/null
for type in jks:JKS p12:PKCS12; do
  keytool -importcert -noprompt -keystore "trust.${type%:*}" -storetype "${type#*:}" -storepass changeit -alias ca -file "$certificate" 2> /dev/null
done
