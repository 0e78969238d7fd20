# opengslb simulate --scenario FILE --seed 2008056
description: "Law 7: the end of a nameserver's lag is told within a minute, also after more than two minutes"
configuration:
  dns: { zones: [ gslb.example.com ] }
  overwatch: { notifications: { group_wait: 8s } }
  regions:
    - name: site-1
      health_check: { interval: 5s, timeout: 4s, path: /health, type: icmp }
      servers: [ { service: www.gslb.example.com, address: 10.0.1.1 }, { service: api.gslb.example.com, address: 10.0.1.1 } ]
    - name: site-2
      health_check: { interval: 5s, timeout: 4s, path: /health, type: icmp }
      servers: [ { service: www.gslb.example.com, address: 10.0.2.1 }, { service: api.gslb.example.com, address: 10.0.2.1 } ]
  domains:
    - { name: www.gslb.example.com, regions: [ site-1, site-2 ], ttl: 60, routing_algorithm: failover }
    - { name: api.gslb.example.com, regions: [ site-1, site-2 ], ttl: 60, routing_algorithm: failover }
  webhooks: [ { name: chat, url: https://hooks.example.com/ } ]
installation: init
duration: 6m30s
hosts:
  - { address: 10.0.1.1 }
  - { address: 10.0.2.1 }
spare_servers:
  - { service: www.gslb.example.com, address: 10.0.9.1, port: 80 }
  - { service: api.gslb.example.com, address: 10.0.9.1, port: 80 }
zone_at_provider: true
steps:
  - { at: 1m6s, for: 4m54s, disk_full: ow-1 }
  - { at: 1m28s, for: 5s, run: { on: ow-1, command: drain 10.0.2.1 --reason work, at_end: undrain 10.0.2.1 } }
  - { at: 2m20s, for: 2m40s, lagging: provider-2 }
  - { at: 2m20s, for: 2m40s, down: 10.0.1.1 }
  - { at: 3m48s, for: 2m12s, block: { from: ow-1, to: [ servers ], only: checks } }
  - { at: 3m50s, run: { on: ow-2, command: zones add other.example.net } }
  - at: 3m51s
    run: { on: ow-2, command: "domains add www.other.example.net regions=site-1,site-2 routing_algorithm=failover" }
  - { at: 3m52s, run: { on: ow-2, command: servers add www.other.example.net 10.0.1.1:80 --region site-1 } }
  - { at: 3m53s, run: { on: ow-2, command: servers add www.other.example.net 10.0.2.1:80 --region site-2 } }
  - { at: 4m35s, for: 2m40s, lagging: provider-1 }
  - { at: 4m35s, for: 2m40s, power_cut: ow-1 }
  - { at: 5m3s, for: 45s, clock_step: { node: ow-1, by: -2h } }
  - { at: 5m4s, for: 2s, power_cut: ow-1 }
