# Add this to mpp.yml on every node, then run `mpp reload --all`. See docs/how-to/key-value-stores.md#redis-and-valkey.
publish:
  - name: redis
    kind: redis
    service: db.example.com
    address: 10.1.0.30:6379
    user: mpp
    password-file: secrets/redis
    tls: {ca: tls/redis-ca.pem}
    # The key and the channel both default to mysql:master:SERVICE.
    key: mysql:master:orders
    channel: mysql:master:orders
