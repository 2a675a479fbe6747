{{/* Cross-field rules. Each writes a line `path|found` per violation. */}}
<% include "shared/rules" %>
