// Judges one history of `npm run torture -- --porcupine on` for linearizability.
//
// Prints Porcupine's result: Ok, Illegal, or Unknown after the timeout. Unless it is Ok, FILE.html shows the history.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

// timeline leaves each unknown write open beyond the end, since it may take effect after its client gave up.
func timeline(h history) []porcupine.Operation {
	var endUs int64
	lanes := 0
	for _, op := range h.Operations {
		endUs = max(endUs, op.EndUs+1)
		lanes = max(lanes, op.Client+1)
	}
	all := []porcupine.Operation{{Input: end{}, Call: endUs, Return: endUs}}
	for _, op := range h.Operations {
		entry := porcupine.Operation{ClientId: op.Client, Input: op, Call: op.StartUs, Return: op.EndUs}
		if op.Outcome == "unknown" {
			entry.ClientId, entry.Return = lanes, endUs+1
			lanes++
		}
		all = append(all, entry)
	}
	return all
}

func main() {
	timeout := flag.Duration("timeout", time.Minute, "time limit of the search")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("usage: porcupine [-timeout DURATION] FILE")
	}
	text, err := os.ReadFile(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	var h history
	if err := json.Unmarshal(text, &h); err != nil {
		log.Fatal(err)
	}
	if len(h.Operations) == 0 {
		log.Fatal("the history has no operations")
	}
	model := newModel(h.Commits)
	result, info := porcupine.CheckOperationsVerbose(model, timeline(h), *timeout)
	if result != porcupine.Ok {
		if err := porcupine.VisualizePath(model, info, flag.Arg(0)+".html"); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(result)
}
