# shellcheck shell=bash disable=SC2034,SC2154
# Sourced by tests with TLS. Needs `dir`.

certify() { openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 "$@" 2>/dev/null; }

# issue NAME ALTERNATIVE-NAMES: writes NAME.pem and NAME.key, and sets `tls` to the options for
# them.
issue() {
    [[ -f "$dir/ca.pem" ]] || certify -subj /CN=ca -keyout "$dir/ca.key" -out "$dir/ca.pem"
    certify -subj /CN=node -keyout "$dir/$1.key" -out "$dir/$1.pem" -CA "$dir/ca.pem" -CAkey "$dir/ca.key" \
        -addext "subjectAltName=$2"
    tls=(--tls-ca "$dir/ca.pem" --tls-cert "$dir/$1.pem" --tls-key "$dir/$1.key")
}
