// The files of the web UI and the manual as bytes of the program (ui/pack.mjs makes them).
.section .rodata
.global dkron_ui_pack, dkron_ui_pack_end
dkron_ui_pack:
.incbin "ui.pack"
dkron_ui_pack_end:
.byte 0
.global dkron_manual_pack, dkron_manual_pack_end
dkron_manual_pack:
.incbin "manual.pack"
dkron_manual_pack_end:
.byte 0
.section .note.GNU-stack,"",@progbits
