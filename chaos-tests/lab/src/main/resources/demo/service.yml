  - name: ${service}
    poll: ${poll}
    hold-down: ${hold-down}
    lag-limit: ${lag-limit}
    mysql: {user: mpp, password-file: ../secrets/mpp, known-servers: ../known-servers}
    semi-sync: true${replication}
    sites:
${pools}
