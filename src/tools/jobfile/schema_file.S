// Embeds job-file.schema.json in the program.
.section .rodata
.global dkron_job_schema, dkron_job_schema_end
dkron_job_schema:
.incbin "job-file.schema.json"
dkron_job_schema_end:
.byte 0
.section .note.GNU-stack,"",@progbits
