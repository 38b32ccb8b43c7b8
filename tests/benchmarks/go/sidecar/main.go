// A plain sidecar in Go, to compare the health monitor with: it writes the health that a CSI driver
// lists to the claims of a cluster. With --events it emits one Event per failure. It has no metrics
// and no Lease, and never clears health.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"slices"
	"strings"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/workqueue"
)

const workers = 10

var statuses = map[csi.VolumeHealthErrorType]v1.VolumeHealthStatusType{
	csi.VolumeHealthErrorType_DEGRADED:     v1.VolumeHealthDegraded,
	csi.VolumeHealthErrorType_INACCESSIBLE: v1.VolumeHealthInaccessible,
	csi.VolumeHealthErrorType_DATA_LOSS:    v1.VolumeHealthDataLoss,
}

func main() {
	address := flag.String("csi-address", "", "socket of the driver, as unix:path")
	kubeconfig := flag.String("kubeconfig", "", "how to reach the API server")
	interval := flag.Duration("list-volumes-interval", 5*time.Minute, "time between two lists")
	qps := flag.Float64("kube-api-qps", 5, "requests in a second")
	burst := flag.Int("kube-api-burst", 10, "requests at once")
	emitsEvents := flag.Bool("events", false, "emit one Event per failure")
	flag.Parse()

	ctx := context.Background()
	connection := must(grpc.NewClient(
		*address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	driver := csi.NewControllerClient(connection)
	config := must(clientcmd.BuildConfigFromFlags("", *kubeconfig))
	config.QPS, config.Burst = float32(*qps), *burst
	client := must(kubernetes.NewForConfig(config))
	factory := informers.NewSharedInformerFactory(client, 0)
	volumes := factory.Core().V1().PersistentVolumes().Lister()
	claims := factory.Core().V1().PersistentVolumeClaims().Lister()
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())

	queue := workqueue.NewTypedDelayingQueue[write]()
	for range workers {
		go func() {
			for {
				next, _ := queue.Get()
				_, err := client.CoreV1().PersistentVolumeClaims(next.namespace).Patch(
					ctx, next.name, types.MergePatchType, []byte(next.patch), metav1.PatchOptions{}, "status")
				if err != nil && !errors.IsNotFound(err) {
					log.Print(err)
					queue.AddAfter(next, time.Second)
				}
				queue.Done(next)
			}
		}()
	}
	events := workqueue.NewTypedDelayingQueue[*v1.Event]()
	queued := map[types.UID][]v1.VolumeHealthCondition{}
	announced := map[types.UID][]v1.VolumeHealthCondition{}
	if *emitsEvents {
		// A second client has its own rate limit, so that Events do not wait behind patches.
		eventClient := must(kubernetes.NewForConfig(config))
		for range workers {
			go sendEvents(ctx, eventClient, events)
		}
	}
	for ; ; time.Sleep(*interval) {
		reports, err := list(ctx, driver)
		if err != nil {
			log.Print(err)
			continue
		}
		for _, volume := range must(volumes.List(labels.Everything())) {
			owner := volume.Spec.ClaimRef
			if owner == nil || volume.Spec.CSI == nil {
				continue
			}
			report, isReported := reports[volume.Spec.CSI.VolumeHandle]
			claim, err := claims.PersistentVolumeClaims(owner.Namespace).Get(owner.Name)
			if err != nil || claim.UID != owner.UID || !isReported {
				continue
			}
			if *emitsEvents && !slices.Equal(announced[claim.UID], report) {
				announced[claim.UID] = report
				events.Add(event(claim, volume.Spec.CSI.Driver, report))
			}
			stored := claim.Status.HealthStatus
			isStored := stored != nil && slices.Equal(stored.HealthConditions, report)
			if isStored {
				delete(queued, claim.UID)
			} else if !slices.Equal(queued[claim.UID], report) {
				queued[claim.UID] = report
				queue.Add(write{owner.Namespace, owner.Name, patch(report)})
			}
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

type write struct{ namespace, name, patch string }

func patch(conditions []v1.VolumeHealthCondition) string {
	health := v1.VolumeHealthStatus{HealthConditions: conditions, LastTransitionTime: metav1.Now()}
	return string(must(json.Marshal(map[string]any{"status": map[string]any{"healthStatus": health}})))
}

func event(claim *v1.PersistentVolumeClaim, driver string, conditions []v1.VolumeHealthCondition) *v1.Event {
	var texts []string
	for _, condition := range conditions {
		texts = append(texts, fmt.Sprintf("%s/%s: %s", condition.Status, condition.Reason, condition.Message))
	}
	now := metav1.Now()
	return &v1.Event{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: claim.Namespace, Name: fmt.Sprintf("%s.%x", claim.Name, now.UnixNano())},
		InvolvedObject: v1.ObjectReference{
			APIVersion: "v1", Kind: "PersistentVolumeClaim",
			Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
		Type:           v1.EventTypeWarning,
		Reason:         "VolumeHealthAbnormal",
		Message:        "The driver reports " + strings.Join(texts, ", "),
		Source:         v1.EventSource{Component: "health-monitor-" + driver},
		FirstTimestamp: now,
		LastTimestamp:  now,
		Count:          1,
	}
}

// sendEvents retries each Event until it is stored. The recorder of client-go drops Events in a burst.
func sendEvents(ctx context.Context, client kubernetes.Interface, events workqueue.TypedDelayingInterface[*v1.Event]) {
	for {
		next, _ := events.Get()
		_, err := client.CoreV1().Events(next.Namespace).Create(ctx, next, metav1.CreateOptions{})
		if err != nil && !errors.IsAlreadyExists(err) {
			log.Print(err)
			events.AddAfter(next, time.Second)
		}
		events.Done(next)
	}
}

// list returns the conditions of all volumes that the driver lists, by their ids.
func list(ctx context.Context, driver csi.ControllerClient) (map[string][]v1.VolumeHealthCondition, error) {
	reports := map[string][]v1.VolumeHealthCondition{}
	request := &csi.ControllerListVolumeHealthRequest{MaxEntries: 1000}
	for {
		page, err := driver.ControllerListVolumeHealth(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, volume := range page.Entries {
			for _, entry := range volume.HealthStatuses {
				reports[volume.VolumeId] = append(reports[volume.VolumeId], v1.VolumeHealthCondition{
					Status: statuses[entry.Status], Reason: entry.Reason, Message: entry.Message})
			}
		}
		if page.NextToken == "" {
			return reports, nil
		}
		request.StartingToken = page.NextToken
	}
}
