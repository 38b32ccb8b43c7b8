//go:build tools

// Package tools pins the Alertmanager that tests the notifications. Newer ones need npm to build.
package tools

import _ "github.com/prometheus/alertmanager/cmd/alertmanager"
