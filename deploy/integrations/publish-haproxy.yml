# Add this to mpp.yml on every node, then run `mpp reload --all`. See docs/how-to/haproxy.md.
publish:
  - name: lb1
    kind: haproxy
    service: db.example.com
    address: 10.1.0.20:9999
    tls: {ca: tls/haproxy-ca.pem, certificate: tls/haproxy-client.pem, key: tls/haproxy-client.key}

  # An HAProxy on the host of site2's node, with separate frontend and backend sections.
  - name: lb2
    kind: haproxy
    service: db.example.com
    sites: [site2]
    socket: /run/haproxy/admin.sock
    frontend: mysql
    backend: mysql-writes
