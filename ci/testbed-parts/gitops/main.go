// Command gitops runs one operation of Argo CD's sync library on the manifests from standard input and prints the result as JSON.
// SIGTERM terminates the operation, as `argocd app terminate-op` does.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/argoproj/gitops-engine/pkg/cache"
	"github.com/argoproj/gitops-engine/pkg/diff"
	"github.com/argoproj/gitops-engine/pkg/sync"
	"github.com/argoproj/gitops-engine/pkg/sync/common"
	"github.com/argoproj/gitops-engine/pkg/sync/hook"
	"github.com/argoproj/gitops-engine/pkg/sync/resource"
	"github.com/argoproj/gitops-engine/pkg/utils/kube"
	"github.com/argoproj/gitops-engine/pkg/utils/tracing"
	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

const tracking = "argocd.argoproj.io/tracking-id"

var (
	namespace  = flag.String("namespace", "", "the destination namespace")
	name       = flag.String("application", "", "the name of the Application")
	skipHooks  = flag.Bool("skip-hooks", false, "apply and prune without hooks, as self-heal does")
	serverSide = flag.Bool("server-side", false, "the sync option ServerSideApply")
	quiet      = logr.Discard()
	kubectl    = &kube.KubectlCmd{Log: quiet, Tracer: tracing.NopTracer{}}
)

// status is the part of an Application's status that the scenarios read.
type status struct {
	Phase     common.OperationPhase
	Message   string
	Resources []common.ResourceSyncResult
	OutOfSync []string
}

type application struct {
	config  *rest.Config
	cluster cache.ClusterCache
	targets []*unstructured.Unstructured
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func trackingID(object *unstructured.Unstructured) string {
	key := kube.GetResourceKey(object)
	return *name + ":" + key.Group + "/" + key.Kind + ":" + key.Namespace + "/" + key.Name
}

// readTargets keeps the last object of each name and marks it as the Application's, as Argo CD does.
func readTargets() (targets []*unstructured.Unstructured) {
	last := map[string]*unstructured.Unstructured{}
	for _, object := range must(kube.SplitYAML(must(io.ReadAll(os.Stdin)))) {
		object.SetNamespace(*namespace)
		check(unstructured.SetNestedField(object.Object, trackingID(object), "metadata", "annotations", tracking))
		check(unstructured.SetNestedField(object.Object, *name, "metadata", "labels", "app.kubernetes.io/instance"))
		last[trackingID(object)] = object
	}
	for _, object := range last {
		targets = append(targets, object)
	}
	return targets
}

func (app application) reconcile() sync.ReconciliationResult {
	live := must(app.cluster.GetManagedLiveObjs(app.targets, func(found *cache.Resource) bool { return found.Info == true }))
	return sync.Reconcile(app.targets, live, *namespace, app.cluster)
}

// run resumes the operation with the current live state until it ends, as Argo CD's controller does.
func (app application) run() status {
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	state, started := status{Phase: common.OperationRunning}, metav1.Now()
	for !state.Phase.Completed() {
		operation, cleanup, err := sync.NewSyncContext("HEAD", app.reconcile(), app.config, app.config, kubectl, *namespace,
			app.cluster.GetOpenAPISchema(),
			sync.WithLogr(quiet),
			sync.WithInitialState(state.Phase, state.Message, state.Resources, started),
			sync.WithOperationSettings(false, true, false, *skipHooks),
			sync.WithManifestValidation(false),
			sync.WithServerSideApply(*serverSide),
			sync.WithServerSideApplyManager("argocd-controller"))
		check(err)
		if terminated.Err() == nil {
			operation.Sync()
		} else {
			operation.Terminate()
		}
		state.Phase, state.Message, state.Resources = operation.GetState()
		cleanup()
		time.Sleep(500 * time.Millisecond)
	}
	return state
}

func (app application) outOfSync() []string {
	found, result := []string{}, app.reconcile()
	for index, target := range result.Target {
		live := result.Live[index]
		// Argo CD's controller applies this option, so the engine does not.
		if target == nil && !hook.IsHook(live) && !resource.HasAnnotationOption(live, "argocd.argoproj.io/compare-options", "IgnoreExtraneous") {
			found = append(found, live.GetKind()+"/"+live.GetName())
		} else if target != nil && (live == nil || must(diff.Diff(target, live, diff.WithLogr(quiet))).Modified) {
			found = append(found, target.GetKind()+"/"+target.GetName())
		}
	}
	return found
}

// remove deletes what the cascading deletion of an Application deletes.
func (app application) remove() {
	foreground := metav1.DeletePropagationForeground
	for _, live := range app.reconcile().Live {
		if live != nil && !resource.HasAnnotationOption(live, common.AnnotationSyncOptions, common.SyncOptionDisableDeletion) &&
			!resource.HasAnnotationOption(live, "helm.sh/resource-policy", "keep") {
			options := metav1.DeleteOptions{PropagationPolicy: &foreground}
			check(kubectl.DeleteResource(context.Background(), app.config, live.GroupVersionKind(), live.GetName(), *namespace, options))
		}
	}
}

func main() {
	flag.Parse()
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	config.QPS, config.Burst, config.WarningHandler = 200, 400, rest.NoWarnings{}
	cluster := cache.NewClusterCache(config, cache.SetLogr(quiet), cache.SetNamespaces([]string{*namespace}),
		cache.SetPopulateResourceInfoHandler(func(object *unstructured.Unstructured, _ bool) (any, bool) {
			isManaged := object.GetAnnotations()[tracking] == trackingID(object)
			return isManaged, isManaged
		}))
	check(cluster.EnsureSynced())
	app, state := application{config, cluster, readTargets()}, status{}
	switch flag.Arg(0) {
	case "sync":
		state = app.run()
	case "delete":
		app.remove()
	case "compare":
	default:
		log.Fatal("expected one of the commands sync, compare and delete")
	}
	state.OutOfSync = app.outOfSync()
	check(json.NewEncoder(os.Stdout).Encode(state))
}
