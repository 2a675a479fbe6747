{{- include "rocketmq.prepare" . -}}
{{/* Exports the expiry of the TLS Secret, for which no server has a metric. It is not a sidecar, so that adding it restarts no server. */}}
{{- define "rocketmq.watchesCertificate" -}}
{{- $disabled := regexFindAll "CertificateExpir" (join " " .Values.alerts.disabled) -1 }}
{{- if and .Values.alerts.enabled .Values.tls.secretName (lt (len $disabled) 2) (not .midships.hasOlderHook) }}true{{ end }}
{{- end }}
{{- if include "rocketmq.watchesCertificate" . }}
{{- $name := print (include "rocketmq.fullName" .) "-expiry" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/component: hook
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ ternary 0 1 $.Values.stopped }}
  strategy:
    type: RollingUpdate
  selector:
    matchLabels:
      midships/metrics: {{ $name }}
  template:
    metadata:
      labels:
        {{- include "rocketmq.podLabels" . | nindent 8 }}
        midships/component: hook
        midships/metrics: {{ $name }}
        {{- with .Values.hook.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- if or .Values.hook.annotations (not .Values.metrics.serviceMonitor.enabled) }}
      annotations:
        {{- if not .Values.metrics.serviceMonitor.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "5557"
        prometheus.io/path: /metrics
        {{- end }}
        {{- with .Values.hook.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
    spec:
      restartPolicy: Always
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      serviceAccountName: {{ include "rocketmq.fullName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 20
      {{- with $.Values.hook.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.hook.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- $containerDefaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
      {{- $containerSecurity := deepCopy $containerDefaults }}
      {{- include "rocketmq.override" (list $containerSecurity $.Values.containerSecurityContext $.Values.hook.containerSecurityContext) }}
      {{- $podDefaults := dict "runAsNonRoot" true "runAsUser" (65532) "runAsGroup" (65532) "seccompProfile" (dict "type" "RuntimeDefault") }}
      {{- $podSecurity := deepCopy $podDefaults }}
      {{- if and $.midships.openShift (not false) }}
      {{- $podSecurity = omit $podSecurity "runAsUser" "runAsGroup" "fsGroup" }}
      {{- end }}
      {{- include "rocketmq.override" (list $podSecurity $.Values.podSecurityContext $.Values.hook.securityContext) }}
      securityContext:
        {{- if ne (toJson $podSecurity) (toJson $podDefaults) }}
        {{- toYaml $podSecurity | nindent 8 }}
        {{- else }}
        runAsNonRoot: true
        runAsUser: {{ 65532 }}
        runAsGroup: {{ 65532 }}
        seccompProfile:
          type: RuntimeDefault
        {{- end }}
      containers:
        - name: exporter
          image: {{ include "rocketmq.image" (dict "root" $ "image" $.Values.hook.image) | quote }}
          imagePullPolicy: {{ $.Values.hook.image.pullPolicy }}
          args: [certificate-metrics, --tls, /etc/midships-tls, --port, "5557"]
          ports:
            - name: metrics
              containerPort: 5557
          readinessProbe:
            tcpSocket:
              port: metrics
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "rocketmq.resources" $.Values.hook.resources | nindent 12 }}
          securityContext:
            {{- if not (deepEqual $containerSecurity $containerDefaults) }}
            {{- toYaml $containerSecurity | nindent 12 }}
            {{- else }}
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            {{- end }}
          volumeMounts:
            - name: certificates
              mountPath: /etc/midships-tls
              readOnly: true
      volumes:
        # Without the private key. Optional, because not every release has a CA.
        - name: certificates
          secret:
            secretName: {{ quote .Values.tls.secretName }}
            optional: true
            items:
              - key: ca.crt
                path: ca.crt
              - key: tls.crt
                path: tls.crt

{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  podSelector:
    matchLabels:
      midships/metrics: {{ $name }}
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: 5557
    {{- if .midships.serviceMesh }}
        - port: 15008
        - port: 4143
    # Istio ambient mode rewrites the source of kubelet probes to these addresses.
    - from:
        - ipBlock:
            cidr: 169.254.7.127/32
        - ipBlock:
            cidr: fd16:9254:7127:1337:ffff:ffff:ffff:ffff/128
    {{- end }}
{{- end }}
---
{{- $name := printf "%s-expiry" (include "rocketmq.fullName" .) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "rocketmq.labels" $ | nindent 4 }}
    midships/metrics: {{ include "rocketmq.fullName" $ }}-expiry
  {{- with $.Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  clusterIP: None
  selector:
    midships/metrics: {{ include "rocketmq.fullName" . }}-expiry
  ports:
    - name: metrics
      port: 5557
      targetPort: 5557
{{- if .Values.metrics.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- merge (dict) .Values.metrics.serviceMonitor.labels (include "rocketmq.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with .Values.commonAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  endpoints:
    - port: metrics
      interval: {{ int .Values.metrics.serviceMonitor.intervalSeconds }}s
  selector:
    matchLabels:
      midships/metrics: {{ include "rocketmq.fullName" . }}-expiry
{{- end }}
{{- end }}
