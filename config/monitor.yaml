# A monitor node: it checks URLs at scheduled times and keeps the results in its log.
#
#     opengslb monitor --config config/monitor.yaml
#     opengslb monitors list
#
# Requires no variables. docs/monitors.md describes the installation, also with several nodes per datacenter.

mode: monitor

monitor:
  # One node of each datacenter runs the monitors.
  datacenter: va
  data_dir: ${OPENGSLB_DATA_DIR:-/var/lib/opengslb}/monitor

  monitors:
    - id: shop
      name: Shop
      url: https://shop.example.com/health
      interval: 30s
      expected_body: ready
      # Slower responses: degraded. Much slower ones: failed.
      warning: { total: 500ms }
      critical: { total: 5s }
      # Sundays from 3:00 to 4:00 in Berlin. Checks go on, but notifications are suppressed.
      maintenance:
        - { cron: "0 3 * * 0", time_zone: Europe/Berlin, duration: 1h }
    - id: database
      url: tcp://192.0.2.7:5432
      interval: 10s
    - id: mail-certificate
      url: tls://mail.example.com:993
      # Every morning instead of at an interval.
      cron: "0 7 * * *"
      time_zone: Europe/Berlin
      certificate_expiry: 14d

# Several nodes with the same datacenter share a lease in this database, and one of them is active.
# postgres:
#   url: postgres://monitor:${OPENGSLB_DB_PASSWORD}@db.example.com/inframirror?sslmode=verify-full

# Messages about monitors that are down, and up again. See docs/notifications.md.
# webhooks:
#   - { name: chat, template: slack, url: "${SLACK_URL}" }

api:
  enabled: true
  address: 127.0.0.1:8080

# For a Prometheus server on the same host.
metrics:
  enabled: true
  address: 127.0.0.1:9090
