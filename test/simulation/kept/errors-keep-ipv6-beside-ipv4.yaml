# opengslb simulate --scenario FILE --seed 39237
description: "Law 5: a host with errors keeps its IPv6 address while its IPv4 address has no substitute"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
  domains: [ { name: "*.apps.gslb.example.com", regions: [ site-1, site-2 ], ttl: 10, routing_algorithm: failover } ]
installation: init
duration: 3m12s
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 56s, for: 1m30s, down: 10.0.2.1 }
  - { at: 1m3s, for: 4m57s, down: 10.0.1.1 }
  - { at: 2m10s, for: 2m, pages_fail: { server: all, share: 100% } }
