package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
)

// thing is a counter_thing as stored in the state and on the server.
type thing struct {
	ID      string `tfsdk:"id" json:"id"`
	Name    string `tfsdk:"name" json:"name"`
	Value   string `tfsdk:"value" json:"value"`
	Padding string `tfsdk:"padding" json:"padding"`
}

// wanted is a thing as written in a configuration. Server-computed attributes are null.
type wanted struct {
	ID      *string `tfsdk:"id" json:"-"`
	Name    string  `tfsdk:"name" json:"name"`
	Value   string  `tfsdk:"value" json:"value"`
	Padding *string `tfsdk:"padding" json:"-"`
}

type things struct{ url string }

func (*things) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = "counter_thing"
}

func (*things) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	computed := schema.StringAttribute{Computed: true, PlanModifiers: []planmodifier.String{stringplanmodifier.UseStateForUnknown()}}
	resp.Schema.Attributes = map[string]schema.Attribute{
		"id":      computed,
		"name":    schema.StringAttribute{Required: true, PlanModifiers: []planmodifier.String{stringplanmodifier.RequiresReplace()}},
		"value":   schema.StringAttribute{Required: true},
		"padding": computed,
	}
}

func (t *things) Configure(_ context.Context, req resource.ConfigureRequest, _ *resource.ConfigureResponse) {
	t.url, _ = req.ProviderData.(string)
}

func (t *things) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	var asked wanted
	resp.Diagnostics.Append(req.Config.Get(ctx, &asked)...)
	if made := t.ask(http.MethodPost, "", asked, &resp.Diagnostics); made != nil {
		resp.Diagnostics.Append(resp.State.Set(ctx, made)...)
	}
}

func (t *things) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	var known thing
	resp.Diagnostics.Append(req.State.Get(ctx, &known)...)
	if found := t.ask(http.MethodGet, known.ID, nil, &resp.Diagnostics); found != nil {
		resp.Diagnostics.Append(resp.State.Set(ctx, found)...)
	} else if !resp.Diagnostics.HasError() {
		resp.State.RemoveResource(ctx)
	}
}

func (t *things) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	var planned thing
	resp.Diagnostics.Append(req.Plan.Get(ctx, &planned)...)
	if changed := t.ask(http.MethodPut, planned.ID, planned, &resp.Diagnostics); changed != nil {
		resp.Diagnostics.Append(resp.State.Set(ctx, changed)...)
	}
}

func (t *things) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	var known thing
	resp.Diagnostics.Append(req.State.Get(ctx, &known)...)
	t.ask(http.MethodDelete, known.ID, nil, &resp.Diagnostics)
}

// ask returns nil if the thing does not exist or the request fails. It takes no context, so that an in-flight request
// completes when the engine is interrupted and the created resource is recorded in the state.
func (t *things) ask(method, id string, body any, problems *diag.Diagnostics) *thing {
	fail := func(detail string) *thing {
		problems.AddError("the counter server refuses: "+detail, "")
		return nil
	}
	text, err := json.Marshal(body)
	if err != nil {
		return fail(err.Error())
	}
	request, err := http.NewRequest(method, t.url+"/"+id, bytes.NewReader(text))
	if err != nil {
		return fail(err.Error())
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fail(err.Error())
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		said, _ := io.ReadAll(response.Body)
		return fail(string(said))
	}
	var found *thing
	if err := json.NewDecoder(response.Body).Decode(&found); err != nil {
		return fail(err.Error())
	}
	return found
}
