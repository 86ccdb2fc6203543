dkron_library(plugin COLD DEPS dkron_base dkron_model dkron_net dkron_process dkron_proto gRPC::grpc++ Boost::json)
dkron_test(plugin DEPS dkron_plugin)
