// Package parse measures how long Go takes to parse the list that ListBenchmark polls.
package parse

import (
	"fmt"
	"testing"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/protobuf/proto"
)

func BenchmarkOnlyParse(b *testing.B) {
	for _, volumes := range []int{1000, 100000} {
		b.Run(fmt.Sprint(volumes), func(b *testing.B) {
			pages := pages(b, volumes)
			b.ReportAllocs()
			for b.Loop() {
				for _, page := range pages {
					var response csi.ControllerListVolumeHealthResponse
					if err := proto.Unmarshal(page, &response); err != nil {
						b.Fatal(err)
					}
				}
			}
		})
	}
}

func pages(b *testing.B, volumes int) [][]byte {
	const pageSize = 1000
	var pages [][]byte
	for from := 0; from < volumes; from += pageSize {
		response := &csi.ControllerListVolumeHealthResponse{}
		for i := from; i < from+pageSize; i++ {
			response.Entries = append(response.Entries, &csi.VolumeHealth{
				VolumeId: fmt.Sprintf("pvc-00000000-0000-0000-0000-%012d", i),
				HealthStatuses: []*csi.VolumeHealth_VolumeHealthEntry{{
					Status:  csi.VolumeHealthErrorType_DEGRADED,
					Reason:  "ReplicaDown",
					Message: "1 of 3 replicas is down",
				}},
			})
		}
		page, err := proto.Marshal(response)
		if err != nil {
			b.Fatal(err)
		}
		pages = append(pages, page)
	}
	return pages
}
