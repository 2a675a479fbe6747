"""Checks of the alert rules, the webhook configuration and the dashboards that need no cluster."""
