apiVersion: 1
providers:
  - name: kz
    type: file
    options:
      path: /etc/grafana/dashboards
