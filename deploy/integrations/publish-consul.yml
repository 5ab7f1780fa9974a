# Add this to mpp.yml on every node, then run `mpp reload --all`. See docs/how-to/key-value-stores.md#consul.
publish:
  - name: consul
    kind: consul
    service: db.example.com
    address: [10.1.0.30:8501, 10.2.0.30:8501, 10.3.0.30:8501]
    token-file: secrets/consul
    tls: {ca: tls/consul-ca.pem}
    # The default is mysql/master/SERVICE. When you migrate from orchestrator, put its cluster alias in place of
    # SERVICE, so that existing consul-template files keep working.
    key: mysql/master/orders
