{{/* The post-upgrade Job on demand or on a schedule, and what it needs to rebuild the pods of a lost node. */}}
<% from "shared/hooks" import node_loss_access, on_demand %>
{{- $name := include "<< chart >>.fullName" . }}
<< node_loss_access() >>
<< on_demand("after", "Reconciles the release with its values; scheduled runs only repair it", heals=true) >>
