// A Terraform provider for tests. Its only resource is stored in the counter server (../counter.ts), which injects
// delays and failures and counts every creation.
package main

import (
	"context"
	"log"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-framework/resource"
)

func main() {
	options := providerserver.ServeOpts{Address: "drover.test/test/counter"}
	if err := providerserver.Serve(context.Background(), func() provider.Provider { return counter{} }, options); err != nil {
		log.Fatal(err)
	}
}

type counter struct{}

func (counter) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName = "counter"
}

func (counter) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	resp.Schema.Attributes = map[string]schema.Attribute{"url": schema.StringAttribute{Required: true}}
}

func (counter) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	var url string
	resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("url"), &url)...)
	resp.ResourceData = url
}

func (counter) DataSources(context.Context) []func() datasource.DataSource { return nil }

func (counter) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{func() resource.Resource { return &things{} }}
}
