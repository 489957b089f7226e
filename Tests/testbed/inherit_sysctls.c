// Preloaded into clusterd: a network namespace that it creates gets the IPv4 settings of the test host.
// The kernel copies them from the machine's first namespace, which on a real host is the daemon's own.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

// A change of `forwarding` resets other settings, so it comes first.
static const char *const names[] = {
    "all/forwarding", "default/forwarding", "all/rp_filter", "default/rp_filter", "all/accept_redirects", "default/accept_redirects",
    "all/send_redirects", "default/send_redirects", "all/promote_secondaries", "default/promote_secondaries",
};
enum { count = sizeof names / sizeof *names };

static int open_setting(int index, int mode) {
    char path[96];
    snprintf(path, sizeof path, "/proc/sys/net/ipv4/conf/%s", names[index]);
    return open(path, mode | O_CLOEXEC);
}

static long unshare_network(int flags) {
    char values[count];
    for (int index = 0; index < count; index++) {
        int file = open_setting(index, O_RDONLY);
        if (read(file, &values[index], 1) != 1) return -1;
        close(file);
    }
    if (unshare(flags) == -1) return -1;
    for (int index = 0; index < count; index++) {
        int file = open_setting(index, O_WRONLY);
        if (write(file, &values[index], 1) != 1) return -1;
        close(file);
    }
    return 0;
}

// clusterd calls unshare(2) through this function (CLinux.h).
long syscall(long number, ...) {
    static long (*original)(long, ...);
    if (!original) original = dlsym(RTLD_NEXT, "syscall");
    long arguments[6];
    va_list list;
    va_start(list, number);
    for (int index = 0; index < 6; index++) arguments[index] = va_arg(list, long);
    va_end(list);
    if (number == SYS_unshare && (arguments[0] & CLONE_NEWNET)) return unshare_network((int)arguments[0]);
    return original(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}
