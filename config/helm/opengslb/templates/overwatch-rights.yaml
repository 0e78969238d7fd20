{{- if include "opengslb.has" (list . "overwatch") }}
{{- $overwatch := list . "overwatch" }}
{{- $name := include "opengslb.name" $overwatch }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "opengslb.metadata" $overwatch | nindent 2 }}
automountServiceAccountToken: false
{{- /* A namespace may have the secrets of its private registry only on the account "default". */}}
{{- with (lookup "v1" "ServiceAccount" .Release.Namespace "default").imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- if include "opengslb.createsRoles" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opengslb.metadata" $overwatch | nindent 2 }}
rules:
  # The mark of files/set-up.mjs. A server-side apply has the name in its path, so even the right to create is limited to it.
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ include "opengslb.mark" . }}], verbs: [get, create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "opengslb.metadata" $overwatch | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }} }
{{- end }}
{{- end }}
