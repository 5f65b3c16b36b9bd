// A cloud controller manager built on k8s.io/cloud-provider. Its cloud is a JSON file, which a test edits.
package main

import (
	"os"

	"k8s.io/apimachinery/pkg/util/wait"
	cloudprovider "k8s.io/cloud-provider"
	"k8s.io/cloud-provider/app"
	"k8s.io/cloud-provider/app/config"
	"k8s.io/cloud-provider/names"
	"k8s.io/cloud-provider/options"
	"k8s.io/component-base/cli"
	cliflag "k8s.io/component-base/cli/flag"
	"k8s.io/klog/v2"
)

func main() {
	flags, err := options.NewCloudControllerManagerOptions()
	if err != nil {
		klog.Fatal(err)
	}
	open := func(completed *config.CompletedConfig) cloudprovider.Interface {
		return &fileCloud{path: completed.ComponentConfig.KubeCloudShared.CloudProvider.CloudConfigFile}
	}
	os.Exit(cli.Run(app.NewCloudControllerManagerCommand(flags, open, app.DefaultInitFuncConstructors,
		names.CCMControllerAliases(), cliflag.NamedFlagSets{}, wait.NeverStop)))
}
