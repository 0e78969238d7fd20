# opengslb simulate --scenario FILE --seed 3289
description: "Law 6: on a slow machine, raised serials wait for their slice while the answer table is compared"
configuration:
  regions:
    - name: eu
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
    - name: us
      health_check: { interval: 3s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us ]
      ttl: 5
      public: true
      routing_algorithm: learned_latency
      answers: 2
      when_all_unhealthy: nodata
      address_families: ipv4_first
    - name: db.gslb.example.com
      regions: [ eu, us ]
      ttl: 30
      public: true
      routing_algorithm: failover
      failback: manual
  dns:
    zones: [ { name: gslb.example.com, nameservers: [ { name: ns.gslb.example.com, address: 198.18.0.1 } ] } ]
    return_last_healthy: false
    address_families: together
  overwatch:
    public_servers: true
    stale: { remove_after: 30s, threshold: 20s }
    geolocation:
      custom_mappings: [ { cidr: 10.200.0.0/16, region: eu }, { cidr: 198.19.8.0/24, region: eu } ]
      default_region: eu
    dnssec: { dnskey_ttl: 5s }
    notifications: { group_wait: 8s }
    validation: { outlier_detection: false }
    latency_learning: { exploration_percent: 0 }
  guards: {}
spare_servers:
  - { service: app.gslb.example.com, address: 203.0.113.91, port: 80 }
  - { service: db.gslb.example.com, address: 203.0.113.91, port: 80 }
duration: 95s
steps:
  - { at: 18s, latency: { on: ow-1, networks: [198.19.4.0/24, 198.19.5.0/24, 198.19.6.0/24], nearest: [us, eu] } }
  - { at: 85s, down: 10.0.2.1 }
  - { at: 85s, latency: { on: ow-1, networks: [198.19.4.0/24, 198.19.5.0/24, 198.19.6.0/24], nearest: [us, eu] } }
  - { at: 90s, latency: { on: ow-2, networks: [198.19.4.0/24, 198.19.5.0/24, 198.19.6.0/24], nearest: [eu, us] } }
