# opengslb simulate --scenario FILE --seed 2007091
description: "Law 7: a server of a sticky name that has lost its visitors cannot show that its errors have ended"
configuration:
  regions:
    - name: eu
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.1.1 }
        - { service: db.gslb.example.com, address: 10.0.1.1 }
        - { service: api.gslb.example.com, address: 10.0.1.1 }
    - name: us
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers:
        - { service: "*.apps.gslb.example.com", address: 10.0.2.1 }
        - { service: db.gslb.example.com, address: 10.0.2.1 }
        - { service: api.gslb.example.com, address: 10.0.2.1 }
        - { service: "*.apps.gslb.example.com", address: 10.0.2.2 }
        - { service: db.gslb.example.com, address: 10.0.2.2 }
        - { service: api.gslb.example.com, address: 10.0.2.2 }
  domains:
    - name: "*.apps.gslb.example.com"
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: sticky
      fallback_cname: status.example.net
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: all
      address_families: ipv4_first
      outlier_detection: false
    - name: api.gslb.example.com
      regions: [ eu, us ]
      ttl: 10
      public: true
      routing_algorithm: round-robin
      answers: 2
      slow_start: 30s
      address_families: ipv4_first
  dns: { zones: [ gslb.example.com ], apex_ttl: 40 }
  overwatch:
    stale: { remove_after: 30s }
    geolocation: { custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ] }
    dnssec: { dnskey_ttl: 3s, key_sync: { poll_interval: 20s, timeout: 5s } }
    notifications: { group_wait: 8s }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 5m10s
access_logs:
  - { address: 10.0.1.1, format: json }
  - { address: 10.0.2.1, format: json }
  - { address: 10.0.2.2, format: json }
spare_servers:
  - { service: "*.apps.gslb.example.com", address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: api.gslb.example.com, address: 203.0.113.91, port: 80 }
steps:
  - { at: 2m20s, for: 1m20s, pages_fail: { server: all, share: 20% } }
delegation:
  provider_keys: 0
  follows_cds: false
  parent_ns_ttl: 3
  ds_ttl: 10
  provider_ns_ttl: 10
  provider_dnskey_ttl: 3
peers: true
