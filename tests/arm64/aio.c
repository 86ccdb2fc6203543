// Preloaded under qemu-user, which lacks the asynchronous I/O that libraft writes with. It follows
// io_submit(2), except that a write has finished when the call returns.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <linux/aio_abi.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>

// libraft has one write in flight for each context.
struct context {
  struct io_event event;
  int has_event;
};

static long submit(struct context* context, long count, struct iocb** requests) {
  const struct iocb* request = requests[0];
  const struct iovec single = {(void*)request->aio_buf, request->aio_nbytes};
  const int is_vector = request->aio_lio_opcode == IOCB_CMD_PWRITEV;
  if (count != 1 || context->has_event) abort();
  if (!is_vector && request->aio_lio_opcode != IOCB_CMD_PWRITE) abort();
  const ssize_t written = pwritev((int)request->aio_fildes, is_vector ? single.iov_base : &single,
                                  is_vector ? (int)single.iov_len : 1, request->aio_offset);
  context->event =
      (struct io_event){request->aio_data, (__u64)request, written < 0 ? -errno : written, 0};
  context->has_event = 1;
  if (request->aio_flags & IOCB_FLAG_RESFD) eventfd_write((int)request->aio_resfd, 1);
  return 1;
}

static long take_event(struct context* context, struct io_event* event) {
  if (!context->has_event) return 0;
  *event = context->event;
  context->has_event = 0;
  return 1;
}

// On arm64, variadic arguments are passed like named ones.
long syscall(long number, long a, long b, long c, long d, long e, long f) {
  static long (*real)(long, ...);
  if (real == NULL) real = dlsym(RTLD_NEXT, "syscall");
  switch (number) {
    case SYS_io_setup: *(void**)b = calloc(1, sizeof(struct context)); return 0;
    case SYS_io_destroy: free((void*)a); return 0;
    case SYS_io_submit: return submit((void*)a, b, (void*)c);
    case SYS_io_getevents: return take_event((void*)a, (void*)d);
    default: return real(number, a, b, c, d, e, f);
  }
}
