dkron_library(scheduler DEPS dkron_model dkron_cron)
dkron_test(scheduler DEPS dkron_scheduler dkron_net)
