/* Lets the nodes' QEMU read its monitor through a buffer. It changes no byte.
 *
 * QEMU spends several system calls on each byte that libvirt sends, and a start has 50,000 bytes.
 * In User Mode Linux, that would be nine tenths of the time that QEMU needs to start.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ({ static typeof(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

/* Only the monitor's thread ever has unread bytes. */
static __thread struct {
    int fd, next, end;
    char bytes[512];
} buffer;

/* From a poll that the buffer has answered to the next real one. */
static __thread struct {
    struct pollfd fds[16];
    nfds_t count;
    struct timespec began;
} hurry;

static bool has_unread(int fd) { return fd == buffer.fd && buffer.next < buffer.end; }

static bool is_monitor_thread(void)
{
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    return !strcmp(name, "IO mon_iothread");
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    struct iovec *asked = message->msg_iov, all = {buffer.bytes, sizeof buffer.bytes};
    if (has_unread(fd)) {
        message->msg_controllen = message->msg_flags = 0;
    } else if (message->msg_iovlen == 1 && asked->iov_len == 1 && !has_unread(buffer.fd) &&
               is_monitor_thread()) {
        message->msg_iov = &all;
        ssize_t count = REAL(recvmsg)(fd, message, flags);
        message->msg_iov = asked;
        if (count <= 0)
            return count;
        buffer.fd = fd, buffer.next = 0, buffer.end = count;
    } else {
        return REAL(recvmsg)(fd, message, flags);
    }
    *(char *)asked->iov_base = buffer.bytes[buffer.next++];
    return 1;
}

int close(int fd)
{
    if (has_unread(fd))
        buffer.end = 0;
    return REAL(close)(fd);
}

/* Returns how many of `fds` the buffer makes readable. */
static int poll_buffer(struct pollfd *fds, nfds_t count)
{
    int ready = 0;
    if (has_unread(buffer.fd))
        for (nfds_t at = 0; at < count; at++)
            ready += !!(fds[at].revents = fds[at].fd == buffer.fd ? fds[at].events & POLLIN : 0);
    if (!ready) {
        hurry.count = 0;
    } else if (!hurry.count && count * sizeof *fds <= sizeof hurry.fds) {
        clock_gettime(CLOCK_MONOTONIC, &hurry.began);
        memcpy(hurry.fds, fds, (hurry.count = count) * sizeof *fds);
    }
    return ready;
}

int poll(struct pollfd *fds, nfds_t count, int timeout)
{
    return poll_buffer(fds, count) ?: REAL(poll)(fds, count, timeout);
}

int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask)
{
    return poll_buffer(fds, count) ?: REAL(ppoll)(fds, count, timeout, mask);
}

/* GLib wakes its own thread twice for each byte. The first time does, since nothing has read it. */
ssize_t write(int fd, const void *bytes, size_t size)
{
    for (nfds_t at = 0; at < hurry.count; at++) {
        if (hurry.fds[at].fd == fd && fd != buffer.fd) {
            if (hurry.fds[at].revents)
                return size;
            hurry.fds[at].revents = POLLIN;
        }
    }
    return REAL(write)(fd, bytes, size);
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    if (!hurry.count || clock != CLOCK_MONOTONIC)
        return REAL(clock_gettime)(clock, time);
    *time = hurry.began;
    return 0;
}
