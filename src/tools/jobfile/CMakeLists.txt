dkron_library(jobfile COLD
  DEPS dkron_alerts dkron_base dkron_codec dkron_executor dkron_model dkron_state)
dkron_test(jobfile DEPS dkron_jobfile)
