package main

import (
	"os"
	"strconv"
	"strings"
)

// cpuMicros returns the CPU time of this process, and then of each process in MEASURED_PIDS, in steps of 10 ms.
func cpuMicros() (times []float64) {
	for pid := range strings.FieldsSeq("self " + os.Getenv("MEASURED_PIDS")) {
		stat, err := os.ReadFile("/proc/" + pid + "/stat")
		check(err)
		_, afterName, _ := strings.Cut(string(stat), ") ")
		total := 0.0
		for _, field := range strings.Fields(afterName)[11:13] {
			ticks, err := strconv.ParseFloat(field, 64)
			check(err)
			total += ticks * 10_000
		}
		times = append(times, total)
	}
	return times
}
