dkron_library(telemetry DEPS dkron_base PkgConfig::PROMETHEUS)
dkron_test(telemetry DEPS dkron_telemetry)
