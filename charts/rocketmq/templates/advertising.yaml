{{- include "rocketmq@0.8.0.prepare" . -}}
{{/* With outside.advertise LoadBalancer, an init container reads the broker's address from its Service. */}}
{{/* Only the init container mounts this, so the broker itself has no API token. */}}
{{- define "rocketmq@0.8.0.addressToken" }}
        - name: midships-api-token
          projected:
            sources:
              - serviceAccountToken:
                  path: token
              - configMap:
                  name: kube-root-ca.crt
              - downwardAPI:
                  items:
                    - path: namespace
                      fieldRef:
                        fieldPath: metadata.namespace
{{- end }}
{{- if and .Values.brokers.enabled (eq (toString .Values.outside.advertise) "LoadBalancer") }}
{{- $name := include "rocketmq@0.8.0.fullName" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "broker" "name" (print $name "-address")) $) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- range $group := until (int .Values.brokers.groups) }}
      {{- range $number := until (add1 $.Values.brokers.replicasPerGroup | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq@0.8.0.brokerRole" (dict "root" $ "number" $number) }}-outside
      {{- end }}
      {{- end }}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "rocketmq@0.8.0.metadata" (merge (dict "component" "broker" "name" (print $name "-address")) $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-address
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.serviceAccount.name }}
  - kind: ServiceAccount
    name: {{ quote . }}
    namespace: {{ $.Release.Namespace | quote }}
  {{- end }}
{{- end }}
