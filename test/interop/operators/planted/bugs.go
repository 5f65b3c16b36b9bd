// The bugs that PLANTED_BUG can switch on. Each is harmless as long as nothing fails.
package main

import (
	"fmt"
	"os"
	"slices"
)

type bug string

const (
	// Two writes that are only correct together.
	secretPair     bug = "secret-pair"
	restartOnEdit  bug = "restart-on-edit"
	finalizerFirst bug = "finalizer-first"
	// Deletions that trust the cache.
	staleDeletion  bug = "stale-deletion"
	staleScaleDown bug = "stale-scale-down"
	// Assumptions about which events arrive, and when.
	immutableSettings bug = "immutable-settings"
	duplicateBackup   bug = "duplicate-backup"
	// Errors that are handled wrongly.
	errorIsFinal     bug = "error-is-final"
	ignoredConflict  bug = "ignored-conflict"
	ignoredListError bug = "ignored-list-error"
)

var bugs = []bug{
	secretPair, restartOnEdit, finalizerFirst, staleDeletion, staleScaleDown,
	immutableSettings, duplicateBackup, errorIsFinal, ignoredConflict, ignoredListError,
}

// plantedBug is empty for the correct operator.
func plantedBug() (bug, error) {
	chosen := bug(os.Getenv("PLANTED_BUG"))
	if chosen != "" && !slices.Contains(bugs, chosen) {
		return "", fmt.Errorf("PLANTED_BUG must be one of %v", bugs)
	}
	return chosen, nil
}
