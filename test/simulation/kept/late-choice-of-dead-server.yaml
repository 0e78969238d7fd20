# opengslb simulate --scenario FILE --seed 2004108
description: "Law 3: a choice that arrives late does not bring back a server that its overwatch has left since"
configuration:
  regions:
    - name: eu
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 4 }
      servers: [ { service: app.gslb.example.com, address: 10.0.1.1 }, { service: db.gslb.example.com, address: 10.0.1.1 } ]
      nearest: [ ap ]
      allowed_regions: [ eu, us ]
      continents: [ EU ]
    - name: us
      health_check: { interval: 5s, timeout: 1s, path: /health }
      servers: [ { service: app.gslb.example.com, address: 10.0.2.1 }, { service: db.gslb.example.com, address: 10.0.2.1 } ]
      countries: [ MA ]
    - name: ap
      health_check: { interval: 8s, timeout: 1s, path: /health, failure_threshold: 4 }
      servers: [ { service: app.gslb.example.com, address: 10.0.3.1 }, { service: db.gslb.example.com, address: 10.0.3.1 } ]
  domains:
    - name: app.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: learned_latency
      health_check: { interval: 8s }
    - name: db.gslb.example.com
      regions: [ eu, us, ap ]
      ttl: 5
      routing_algorithm: failover
      failback: manual
      when_all_unhealthy: last_healthy
  dns: { zones: [ gslb.example.com ] }
  overwatch:
    stale: { remove_after: 30s, threshold: 20s }
    geolocation:
      custom_mappings: [ { cidr: 10.200.0.0/16, region: eu } ]
      database_path: /etc/country.mmdb
      asn_database_path: /etc/asn.mmdb
    dnssec: { dnskey_ttl: 5s }
    notifications: { group_wait: 8s }
    latency_learning: { exploration_percent: 0 }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 4m30s
agents:
  - name: web-eu-7
    region: eu
    backends:
      - { service: app.gslb.example.com, address: 10.0.1.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.1.7, port: 80 }
  - name: web-us-7
    region: us
    backends:
      - { service: app.gslb.example.com, address: 10.0.2.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.2.7, port: 80 }
  - name: web-ap-7
    region: ap
    backends:
      - { service: app.gslb.example.com, address: 10.0.3.7, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.3.7, port: 80 }
  - name: web-ap-8
    region: ap
    backends:
      - { service: app.gslb.example.com, address: 10.0.3.8, port: 80 }
      - { service: db.gslb.example.com, address: 10.0.3.8, port: 80 }
spare_servers:
  - { service: app.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: db.gslb.example.com, address: 10.0.9.1, port: 80 }
providers:
  - { asn: 64500, country: MA, networks: [ 198.19.128.0/24, 198.18.128.0/20, 2001:db8:100::/40 ] }
  - { asn: 64501, country: DE, networks: [ 198.19.129.0/24, 198.18.144.0/20, 2001:db8:200::/40 ] }
steps:
  - at: 2s
    connections: { networks: [ 198.18.144.0/24, 198.18.145.0/24, 198.18.146.0/24, 2001:db8:200::/48 ], nearest: [ us, ap, eu ] }
  - at: 3s
    connections: { networks: [ 198.18.128.0/24, 198.18.129.0/24, 198.18.130.0/24, 2001:db8:100::/48 ], nearest: [ eu, us, ap ] }
  - { at: 1m44s, for: 4m16s, team: { on: ow-2, name: app.gslb.example.com, ttl: 7, force: true } }
  - at: 2m7s
    for: 3m
    team: { on: ow-1, name: app.gslb.example.com, command: drain 10.0.3.8 --expires-in 1m --force --reason work }
  - { at: 2m14s, for: 3m, databases_lost: ow-2 }
  - { at: 2m15s, for: 3s, power_cut: ow-2 }
  - { at: 2m20s, for: 1m30s, block: { from: ow-2, to: [ overwatches ] } }
  - { at: 2m20s, for: 50s, block: { from: ow-1, to: [ 10.0.1.1, 10.0.1.7 ], only: checks } }
  - { at: 2m21s, run: { on: ow-2, command: failover db.gslb.example.com --to 10.0.1.1 --reason work } }
  - at: 2m38s
    for: 1m30s
    team: { on: ow-2, name: app.gslb.example.com, ttl: 6, also: db.gslb.example.com, force: true }
  - { at: 3m3s, for: 2m57s, down: 10.0.1.1 }
  - { at: 3m3s, for: 2m57s, down: 10.0.1.7 }
  - { at: 3m22s, for: 5s, run: { on: ow-2, command: drain ap --reason work --force, at_end: undo --reason work } }
  - { at: 3m32s, for: 2m, drain: web-us-7 }
  - { at: 4m4s, for: 20s, block: { from: overwatches, to: [ servers ], only: checks } }
peers: true
