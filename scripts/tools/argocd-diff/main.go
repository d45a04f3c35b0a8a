// Compares objects as Argo CD does, with its own diff engine. Reads a JSON document from standard input (see `input`), and prints
// a JSON list with every way in which an object differs (see `difference`).
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/argoproj/argo-cd/gitops-engine/pkg/diff"
	openapi "github.com/google/gnostic-models/openapiv2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/kube-openapi/pkg/util/proto"
)

type input struct {
	// What the API server serves at /openapi/v2.
	Schema json.RawMessage `json:"schema"`
	// The field manager that applies the objects.
	Manager string   `json:"manager"`
	Objects []object `json:"objects"`
}

type object struct {
	Desired *unstructured.Unstructured `json:"desired"`
	Live    *unstructured.Unstructured `json:"live"`
	// What a server-side apply of the desired object would make of the live one.
	Predicted json.RawMessage `json:"predicted"`
}

type difference struct {
	// The place of the object in the input.
	Index     int             `json:"index"`
	Mode      string          `json:"mode"`
	Live      json.RawMessage `json:"live"`
	Predicted json.RawMessage `json:"predicted"`
}

// prediction is the answer to the dry run that Argo CD asks the API server for.
type prediction json.RawMessage

func (answer prediction) Run(context.Context, *unstructured.Unstructured, string) (string, error) {
	return string(answer), nil
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var given input
	if err := json.NewDecoder(os.Stdin).Decode(&given); err != nil {
		return fmt.Errorf("reading the input: %w", err)
	}
	parser, err := parserOf(given.Schema)
	if err != nil {
		return fmt.Errorf("reading the schema: %w", err)
	}
	differences := []difference{}
	for index, each := range given.Objects {
		// What Argo CD does by default, with the sync option ServerSideApply=true, and with the compare option ServerSideDiff=true.
		modes := map[string][]diff.Option{
			"default":         {},
			"ServerSideApply": {diff.WithStructuredMergeDiff(true)},
			"ServerSideDiff":  {diff.WithServerSideDiff(true), diff.WithServerSideDryRunner(prediction(each.Predicted))},
		}
		for mode, options := range modes {
			options = append(options, diff.WithGVKParser(parser), diff.WithManager(given.Manager))
			result, err := diff.Diff(each.Desired.DeepCopy(), each.Live.DeepCopy(), options...)
			if err != nil {
				return fmt.Errorf("comparing %s/%s (%s): %w", each.Desired.GetKind(), each.Desired.GetName(), mode, err)
			}
			if result.Modified {
				differences = append(differences, difference{index, mode, result.NormalizedLive, result.PredictedLive})
			}
		}
	}
	return json.NewEncoder(os.Stdout).Encode(differences)
}

func parserOf(schema []byte) (*managedfields.GvkParser, error) {
	document, err := openapi.ParseDocument(schema)
	if err != nil {
		return nil, err
	}
	models, err := proto.NewOpenAPIData(document)
	if err != nil {
		return nil, err
	}
	return managedfields.NewGVKParser(models, false)
}
