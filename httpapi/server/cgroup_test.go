package server

import (
	"math"
	"testing"
	"testing/fstest"
)

// The check .ci/deploy/cgroups.sh has the same cases on a real kernel.
func TestReadCgroupLimits(t *testing.T) {
	none := cgroupLimits{memoryHigh: math.MaxUint64, cores: math.MaxInt32}
	for name, tt := range map[string]struct {
		own   string
		files map[string]string
		want  cgroupLimits
	}{
		"no cgroups": {"", nil, none},
		"no limits": {
			"0::/a.slice/a.service\n",
			map[string]string{"a.slice/memory.high": "max\n", "a.slice/cpu.max": "max 100000\n"},
			none,
		},
		"the lowest of the unit and its slice": {
			"1:name=systemd:/b\n0::/a.slice/a.service\n",
			map[string]string{
				"a.slice/memory.high":           "8192\n",
				"a.slice/cpu.max":               "250000 100000\n",
				"a.slice/a.service/memory.high": "4096\n",
				"a.slice/a.service/cpu.max":     "400000 50000\n",
				"a.slice/b.service/memory.high": "0\n",
			},
			cgroupLimits{memoryHigh: 4096, cores: 2.5},
		},
		"a container": {
			"0::/\n",
			map[string]string{"memory.high": "4096\n", "cpu.max": "50000 100000\n"},
			cgroupLimits{memoryHigh: 4096, cores: 0.5},
		},
		"outside of the namespace": {"0::/../b\n", map[string]string{"memory.high": "4096\n"}, none},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(tt.own)}}
		for file, content := range tt.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(content)}
		}

		if got := readCgroupLimits(root); got != tt.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tt.want)
		}
	}
}
