// PREFIX/bin/dkron of the portable bundle: a static program that executes PREFIX/lib/dkron/dkron.
//
// An ELF file names its loader by an absolute path, which would tie the bundle to one directory.
// The program therefore names /proc/self/fd/LOADER_FD, and the launcher opens the bundled loader
// there. Unlike running the loader as a command, this keeps /proc/self/exe and the command line
// intact. Libraries are found through the program's RPATH, so jobs inherit no LD_ variable.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char prefix[PATH_MAX];

static _Noreturn void fail(const char* action, const char* path, const char* advice) {
  fprintf(stderr, "dkron: cannot %s %s: %s; %s\n", action, path, strerror(errno), advice);
  exit(1);
}

// The result is valid until the next call.
static const char* bundled(const char* name) {
  static char path[2 * PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", prefix, name);
  return path;
}

static void find_prefix(void) {
  if (readlink("/proc/self/exe", prefix, sizeof prefix - 1) < 0)
    fail("read", "/proc/self/exe", "mount /proc");
  for (int level = 0; level < 2; ++level) {
    char* slash = strrchr(prefix, '/');
    if (slash != NULL) *slash = '\0';
  }
}

static int is_readable(const char* path) {
  return access(path, R_OK) == 0;
}

static void set_default(const char* variable, const char* value) {
  const char* current = getenv(variable);
  if (current == NULL || *current == '\0') setenv(variable, value, 1);
}

// The bundled libraries know only Debian's paths. The host's roots win over the bundled ones.
static void choose_ca_roots(void) {
  static const char* const files[] = {"/etc/ssl/certs/ca-certificates.crt",
                                      "/etc/pki/tls/certs/ca-bundle.crt",
                                      "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"};
  if (is_readable(files[0]) && is_readable("/usr/lib/ssl/certs")) return;
  for (size_t i = 0; i < sizeof files / sizeof *files; ++i) {
    if (is_readable(files[i])) set_default("SSL_CERT_FILE", files[i]);
  }
  set_default("SSL_CERT_FILE", bundled("share/dkron/ca-certificates.crt"));
}

int main(int argc, char** argv) {
  (void)argc;
  const char* const incomplete = "keep bin/ and lib/ of the archive together, or link to bin/dkron";
  find_prefix();
  choose_ca_roots();
  if (!is_readable("/usr/share/zoneinfo/UTC"))
    set_default("TZDIR", bundled("share/dkron/zoneinfo"));

  const char* path = bundled("lib/dkron/dkron-loader");
  const int loader = open(path, O_RDONLY | O_CLOEXEC);
  if (loader < 0) fail("open", path, incomplete);
  if (loader != LOADER_FD && dup3(loader, LOADER_FD, O_CLOEXEC) < 0)
    fail("open", path, "raise the limit of open files to at least 256");
  path = bundled("lib/dkron/dkron");
  execv(path, argv);
  fail("execute", path, incomplete);
}
