{{/* The data of the ConfigMap that a hook Job reads. $.digests has the digest of each pod template. */}}
{{- define "nfs-storage@0.8.0.hookInput" -}}
data:
  # Lets the hook distinguish a rollback from an upgrade.
  revision: {{ .Release.Revision | quote }}
  {{- $input := merge (dict "gitOps" .midships.isGitOps "createsSecrets" .midships.createsSecrets
        "legacyDefaults" .midships.legacyDefaults "defaulted" (keys .midships.defaulted | sortAlpha)
        "hasAllManifests" .midships.hasAllManifests) $.rendering }}
  {{- if not .Chart.IsRoot }}{{ $_ := set $input "valuesPath" (.Template.BasePath | trimSuffix "/templates" | splitList "/charts/" | rest) }}{{ end }}
  rendering.json: {{ toJson $input | quote }}
  desired.json: {{ dict "format" 1 "chart" "nfs-storage" "chartVersion" "0.8.0" "release" .Release.Name
      "namespace" .Release.Namespace "fullName" $.name "templates" $.digests "values" .midships.hookValues | toJson | quote }}
  # Defaults set when the chart was published. Tools that export the values omit them.
  defaults.json: {{ "{}" | quote }}
{{- end }}
