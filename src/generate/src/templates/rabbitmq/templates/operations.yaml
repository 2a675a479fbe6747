<% include "shared/operations" %>
