# opengslb simulate --scenario FILE --seed 2002045
description: "Law 7: a name that has only its IPv6 address left harms visitors"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.1.2 }
        - { service: db.gslb.example.com, address: 10.0.1.2 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::2 }
        - { service: db.gslb.example.com, address: fd00:1::2 }
      weight: 70
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu ]
      ttl: 5
      routing_algorithm: weighted
      when_all_unhealthy: nodata
      address_families: independent
    - name: db.gslb.example.com
      regions: [ eu ]
      ttl: 30
      routing_algorithm: failover
      failback: manual
      fallback_cname: status.example.net
      health_check: { failure_threshold: 2 }
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: true
    address_families: together
  overwatch: { stale: { remove_after: 30s }, notifications: { group_wait: 8s }, validation: { success_threshold: 1 } }
  guards: {}
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
duration: 2m30s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.1.2, ipv6: fd00:1::2 }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
steps:
  - { at: 57s, for: 5m, down: 10.0.1.1 }
  - { at: 1m, for: 5m, down: 10.0.1.2 }
peers: true
