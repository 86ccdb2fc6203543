// openapi.json as bytes of the program.
.section .rodata
.global dkron_openapi_json
dkron_openapi_json:
.incbin "openapi.json"
.global dkron_openapi_json_end
dkron_openapi_json_end:
.byte 0
.section .note.GNU-stack,"",@progbits
