package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// The types below mirror tools/torture/porcupine/history.ts.

type row struct {
	Key, Value string
	Index      int64
}

type step struct {
	Verb, Key, Value string
	Index            int64
}

type operation struct {
	Client         int
	StartUs, EndUs int64
	IsTxn          bool
	Steps          []step
	Outcome        string
	Rows           []row
}

type commit struct {
	Index int64
	// New value by key; "" is a deletion.
	Changes map[string]string
}

type history struct {
	Operations []operation
	Commits    []commit
}

// end follows every response. An unknown write that is ordered after it never took effect.
type end struct{}

type state struct {
	// Never modified, and determined by applied.
	rows map[string]row
	// Number of commits that operations have explained.
	applied  int
	hasEnded bool
}

// execute runs an operation as the write with the given index. A refusal returns the rows unchanged.
func execute(before map[string]row, op operation, index int64) (after map[string]row, results []row, ok bool) {
	after = maps.Clone(before)
	for _, s := range op.Steps {
		current, exists := after[s.Key]
		switch s.Verb {
		case "set", "cas":
			if s.Verb == "cas" && current.Index != s.Index {
				return before, nil, false
			}
			after[s.Key] = row{s.Key, s.Value, index}
			if op.IsTxn {
				results = append(results, row{s.Key, "", index})
			}
		case "delete", "delete-cas":
			if s.Verb == "delete-cas" && exists && current.Index != s.Index {
				return before, nil, false
			}
			delete(after, s.Key)
		case "delete-tree":
			for _, r := range tree(after, s.Key) {
				delete(after, r.Key)
			}
		case "check-index":
			if !exists || current.Index != s.Index {
				return before, nil, false
			}
			results = append(results, row{s.Key, "", current.Index})
		case "check-not-exists":
			if exists {
				return before, nil, false
			}
		case "get-or-empty":
			if exists {
				results = append(results, current)
			}
		case "get-tree":
			results = append(results, tree(after, s.Key)...)
		default:
			panic("unknown verb " + s.Verb)
		}
	}
	return after, results, true
}

func tree(rows map[string]row, prefix string) (found []row) {
	for key, r := range rows {
		if strings.HasPrefix(key, prefix) {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, func(a, b row) int { return strings.Compare(a.Key, b.Key) })
	return found
}

func diff(before, after map[string]row) map[string]string {
	changes := map[string]string{}
	for _, rows := range []map[string]row{before, after} {
		for key := range rows {
			if before[key] != after[key] {
				changes[key] = after[key].Value
			}
		}
	}
	return changes
}

// advance accepts an operation if a sequential store gives its response, and its changes are the next commit.
func advance(commits []commit, s state, op operation) (bool, state) {
	isUnknown := op.Outcome == "unknown"
	if s.hasEnded {
		return isUnknown, s
	}
	var next commit
	if s.applied < len(commits) {
		next = commits[s.applied]
	}
	after, results, ok := execute(s.rows, op, next.Index)
	if !isUnknown && (ok != (op.Outcome == "ok") || !slices.Equal(results, op.Rows)) {
		return false, s
	}
	changes := diff(s.rows, after)
	if len(changes) == 0 {
		// An unknown write without effect fits after the end. Accepting it here too would double the search.
		return !isUnknown, s
	}
	return maps.Equal(changes, next.Changes), state{rows: after, applied: s.applied + 1}
}

// newModel returns a KV store without partitions. The commits only exclude orders, so wrong ones cannot cause a pass.
func newModel(commits []commit) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return state{rows: map[string]row{}} },
		Step: func(current, input, _ any) (bool, any) {
			s := current.(state)
			if op, ok := input.(operation); ok {
				return advance(commits, s, op)
			}
			s.hasEnded = true
			return s.applied == len(commits), s
		},
		Equal: func(a, b any) bool {
			return a.(state).applied == b.(state).applied && a.(state).hasEnded == b.(state).hasEnded
		},
		DescribeOperation: func(input, _ any) string {
			if op, ok := input.(operation); ok {
				return fmt.Sprintf("%v -> %s %v", op.Steps, op.Outcome, op.Rows)
			}
			return "end: an operation explains each commit"
		},
		DescribeState: func(s any) string { return fmt.Sprint(tree(s.(state).rows, "")) },
	}
}
