# opengslb simulate --scenario FILE --seed 39166
description: "Law 1: the errors in the log of an IPv4 address also hold the IPv6 address of its region"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 2s, path: /health, type: icmp }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: api.gslb.example.com, address: 10.0.1.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:1::1 }
        - { service: db.gslb.example.com, address: fd00:1::1 }
        - { service: api.gslb.example.com, address: fd00:1::1 }
    - name: us
      health_check: { interval: 3s, timeout: 2s, path: /health, type: icmp }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: fd00:2::1 }
        - { service: db.gslb.example.com, address: fd00:2::1 }
        - { service: api.gslb.example.com, address: fd00:2::1 }
  domains:
    - { name: "*.apps.gslb.example.com", regions: [ eu, us ], ttl: 30, public: true, routing_algorithm: weighted }
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: failover
      failback: delay
      failback_delay: 1m
      failover_between: regions
      overflow: proportional
      when_all_unhealthy: last_healthy
    - name: api.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: latency
      answers: all
  webhooks: [ { name: operators, url: https://hooks.example.com/, problems: true } ]
  dns: { zones: [ gslb.example.com ], apex_ttl: 40 }
  overwatch:
    stale: { remove_after: 30s }
    dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
installation: init
duration: 3m22s
overwatches: 1
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 2m18s, for: 2m, pages_fail: { server: 10.0.2.1, share: 20% } }
delegation:
  provider_keys: 2
  follows_cds: true
  parent_ns_ttl: 3
  ds_ttl: 10
  provider_ns_ttl: 10
  provider_dnskey_ttl: 10
peers: true
