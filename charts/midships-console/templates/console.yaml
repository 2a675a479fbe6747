{{- include "midships-console@0.8.0.prepare" . -}}
{{/* The server: its configuration, an account that may do nothing, a Service, a PodDisruptionBudget and a Deployment. */}}
{{- $name := include "midships-console@0.8.0.fullName" . }}
{{- $fleetSecrets := include "midships-console@0.8.0.fleetSecrets" . | trim }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "midships-console@0.8.0.metadata"
      (merge (dict "name" $name "userAnnotations" (include "midships-console@0.8.0.serviceAccountAnnotations" $ | fromJson)) $) |
      nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "name" $name) $) | nindent 2 }}
data:
  configuration.json: {{ include "midships-console@0.8.0.configuration" . | quote }}
  {{- if .Values.fleet.clusters }}
  fleet.json: {{ include "midships-console@0.8.0.fleet" . | quote }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  selector:
    midships/cluster: {{ $name }}
    midships/component: console
  ports:
    {{- if .Values.service.tlsSecretName }}
    - name: https
      port: 443
      targetPort: http
    {{- else }}
    - name: http
      port: 80
      targetPort: http
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: console
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "midships-console@0.8.0.metadata" (merge (dict "component" "console" "name" $name) $) | nindent 2 }}
spec:
  replicas: {{ int .Values.console.replicas }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      midships/cluster: {{ $name }}
      midships/component: console
  template:
    metadata:
      labels:
        {{- include "midships-console@0.8.0.podLabels" . | nindent 8 }}
        midships/component: console
        {{- with .Values.console.pod.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # The server reads its configuration when it starts.
        midships/configuration: {{ include "midships-console@0.8.0.configuration" . | sha256sum }}
        {{- if .Values.fleet.clusters }}
        midships/fleet: {{ include "midships-console@0.8.0.fleet" . | sha256sum | quote }}
        {{- end }}
        {{- with .Values.console.pod.annotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "midships-console@0.8.0.podAccountAndNodes" (merge (dict "pod" $.Values.console.pod) $) }}
      {{- include "midships-console@0.8.0.topologySpread" (merge (dict "constraints" $.Values.console.pod.topologySpread "peers" (list "midships/component: console")) $) }}
      {{- $security := dict "root" $ "overrides" $.Values.console.pod "user" 65532 "group" 65532 "hasVolumes" true }}
      {{- include "midships-console@0.8.0.resolveSecurity" $security }}
      securityContext:
        {{- include "midships-console@0.8.0.podSecurityContext" $security | nindent 8 }}
      {{- include "midships-console@0.8.0.affinity" (merge (dict "peers" "midships/component: console" "pod" $.Values.console.pod) $) }}
      # Requests that run come to their end first.
      terminationGracePeriodSeconds: 30
      {{- if $.Values.console.pod.initContainers }}
      initContainers:
      {{- end }}
        {{- range $.Values.console.pod.initContainers }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      containers:
        - name: console
          image: {{ include "midships-console@0.8.0.image" (dict "root" . "image" .Values.console.image) | quote }}
          imagePullPolicy: {{ .Values.console.image.pullPolicy }}
          args: [serve, --configuration, /etc/midships/configuration.json{{ if .Values.fleet.clusters }}, --fleet, /etc/midships/fleet.json{{ end }}{{ if
              .Values.console.policies }}, --policies, /etc/midships-policies{{ end }}{{ if .Values.console.offerings }}, --offerings, /etc/midships-offerings{{ end }}{{ if
              .Values.service.tlsSecretName }}, --tls, /etc/midships-tls{{ end }}]
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if .Values.service.tlsSecretName }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
              {{- if .Values.service.tlsSecretName }}
              scheme: HTTPS
              {{- end }}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            {{- include "midships-console@0.8.0.resources" .Values.console.resources | nindent 12 }}
          securityContext:
            {{- include "midships-console@0.8.0.containerSecurityContext" $security | nindent 12 }}
          volumeMounts:
            - name: configuration
              mountPath: /etc/midships
              readOnly: true
            - name: cluster
              mountPath: /etc/midships-cluster
              readOnly: true
            {{- with .Values.console.prometheus }}
            {{- if and .url .tokenSecretName }}
            - name: prometheus-token
              mountPath: /etc/midships-prometheus-token
              readOnly: true
            {{- end }}
            {{- if and .url .caSecretName }}
            - name: prometheus-ca
              mountPath: /etc/midships-prometheus-ca
              readOnly: true
            {{- end }}
            {{- end }}
            {{- if $fleetSecrets }}
            - name: fleet
              mountPath: /etc/midships-fleet
              readOnly: true
            {{- end }}
            {{- if .Values.console.policies }}
            - name: policies
              mountPath: /etc/midships-policies
              readOnly: true
            {{- end }}
            {{- if .Values.console.offerings }}
            - name: offerings
              mountPath: /etc/midships-offerings
              readOnly: true
            {{- end }}
            {{- if .Values.service.tlsSecretName }}
            - name: tls
              mountPath: /etc/midships-tls
              readOnly: true
            {{- end }}
        {{- range $.Values.console.pod.sidecars }}
        {{- set (omit . "securityContext") "securityContext" (default $security.container .securityContext) | list | toYaml | nindent 8 }}
        {{- end }}
      volumes:
        - name: configuration
          configMap:
            name: {{ $name }}
        # Whom to believe to be the API server. Kubernetes keeps this ConfigMap in every namespace.
        - name: cluster
          configMap:
            name: kube-root-ca.crt
        {{- with .Values.console.prometheus }}
        {{- if and .url .tokenSecretName }}
        - name: prometheus-token
          secret:
            secretName: {{ .tokenSecretName | quote }}
            items:
              - key: token
                path: token
        {{- end }}
        {{- if and .url .caSecretName }}
        - name: prometheus-ca
          secret:
            secretName: {{ .caSecretName | quote }}
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
        {{- end }}
        {{- with $fleetSecrets }}
        - name: fleet
          projected:
            sources:
              {{- . | nindent 14 }}
        {{- end }}
        {{- with .Values.console.policies }}
        - name: policies
          configMap:
            name: {{ . | quote }}
        {{- end }}
        {{- with .Values.console.offerings }}
        - name: offerings
          configMap:
            name: {{ . | quote }}
        {{- end }}
        {{- with .Values.service.tlsSecretName }}
        - name: tls
          secret:
            secretName: {{ . | quote }}
        {{- end }}
