/* Preloaded into an agent and all that it starts. Asks machine.py before each program and each
 * write, and takes clocks and timers from it. A request is a list of words that end with NUL. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define ALIAS(name, of) __typeof__(name) name __attribute__((alias(#of)))
enum { GO = 'G', STAND_IN = 'S', TIMEOUT = 'T', FULL = 'F', READ_ONLY = 'R' };

static int request(const char *kind, const char *subject, char *const *argv, char *const *env) {
    struct sockaddr_un address = {AF_UNIX, "/run/sweep.socket"};
    char *text;
    size_t size;
    FILE *words = open_memstream(&text, &size);
    fprintf(words, "%s%c%d%c%s%c", kind, 0, getpid(), 0, subject, 0);
    while (env && *env) fprintf(words, "%s%c", *env++, 0);
    fputc(0, words);
    while (argv && *argv) fprintf(words, "%s%c", *argv++, 0);
    fclose(words);
    int line = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (connect(line, &address, sizeof address) || write(line, text, size) < 0) abort();
    free(text);
    return line;
}

static char verdict(int line) {
    char answer;
    if (TEMP_FAILURE_RETRY(read(line, &answer, 1)) != 1) abort();
    if (answer != STAND_IN) close(line);
    return answer;
}

/* -- Programs --------------------------------------------------------------------------------- */

/* Returns if the real program is to run. A stand-in's answer is: status, errors, NUL, output. */
static void before_exec(const char *path, char *const *argv, char *const *env) {
    static char answer[1 << 18];
    int line = request("exec", path, argv, env);
    char kind = verdict(line);
    if (kind == GO) return;
    if (kind == TIMEOUT) { /* a stand-in for it saves a process in nearly every call */
        setpgid(0, 0);
        before_exec(argv[3], argv + 3, env);
        environ = (char **)env;
        REAL(execvp)(argv[3], argv + 3);
        _exit(errno == ENOENT ? 127 : 126);
    }
    for (int number = 1; number < 32; number++) /* as an exec would */
        if (signal(number, SIG_DFL) == SIG_IGN) signal(number, SIG_IGN);
    for (int file = 3; file < 64; file++)
        if (file != line && fcntl(file, F_GETFD) == FD_CLOEXEC) close(file);
    if (read(line, answer, sizeof answer - 1) < 2) abort();
    dprintf(2, "%s", answer + 1);
    dprintf(1, "%s", strchr(answer + 1, 0) + 1); /* cibadmin, too, ignores a full filesystem */
    _exit(answer[0]);
}

int execve(const char *path, char *const argv[], char *const env[]) {
    if (!access(path, X_OK)) before_exec(path, argv, env); /* dash tries each folder of PATH */
    return REAL(execve)(path, argv, env);
}

int execvp(const char *name, char *const argv[]) {
    before_exec(name, argv, environ);
    return REAL(execvp)(name, argv);
}

pid_t vfork(void) { return fork(); } /* or the parent would look busy while its child waits */

/* -- Writes ----------------------------------------------------------------------------------- */

/* A full filesystem creates and truncates a file, and refuses its content. */
static int refuse_content(int file) {
    char path[32];
    sprintf(path, "/proc/self/fd/%d", file);
    int reader = open(path, O_RDONLY | O_NONBLOCK);
    dup2(reader, file);
    close(reader);
    return file;
}

#define WRITE(kind, path, call) { \
    char answer = verdict(request(kind, path, NULL, NULL)); \
    if (answer == READ_ONLY) return errno = EROFS, -1; \
    int result = call; \
    return answer == FULL && result >= 0 ? refuse_content(result) : result; }
#define MODE ({ va_list rest; va_start(rest, flags); int it = va_arg(rest, int); va_end(rest); it; })

int openat(int at, const char *path, int flags, ...) {
    if ((flags & O_ACCMODE) == O_RDONLY || (!strncmp(path, "/dev/", 5) && !strstr(path, "/shm/")))
        return REAL(openat)(at, path, flags, MODE);
    struct stat old;
    int in_place = !(flags & (O_TRUNC | O_APPEND)) && !fstatat(at, path, &old, 0) && old.st_size;
    WRITE(in_place ? "overwrite" : "write", path, REAL(openat)(at, path, flags, MODE))
}
int open(const char *path, int flags, ...) { return openat(AT_FDCWD, path, flags, MODE); }
ALIAS(open64, open);
int mkstemp(char *path) WRITE("write", path, REAL(mkstemp)(path))
int mkdir(const char *path, mode_t mode) WRITE("entry", path, REAL(mkdir)(path, mode))
int unlinkat(int at, const char *path, int how) WRITE("entry", path, REAL(unlinkat)(at, path, how))
int renameat2(int from, const char *old, int at, const char *path, unsigned how)
    WRITE("entry", path, REAL(renameat2)(from, old, at, path, how))

/* -- Time ------------------------------------------------------------------------------------- */

int clock_gettime(clockid_t clock, struct timespec *now) {
    char text[32] = "", *hundredths;
    int file = open("/proc/uptime", O_RDONLY);
    if (read(file, text, sizeof text - 1) < 0) abort();
    close(file);
    now->tv_sec = strtol(text, &hundredths, 10) + (clock == CLOCK_REALTIME ? BOOTED : 0);
    now->tv_nsec = atol(hundredths + 1) * 10000000;
    return 0;
}

int gettimeofday(struct timeval *now, void *zone) {
    struct timespec exact;
    clock_gettime(CLOCK_REALTIME, &exact);
    TIMESPEC_TO_TIMEVAL(now, &exact);
    return 0;
}

time_t time(time_t *copy) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return copy ? *copy = now.tv_sec : now.tv_sec;
}

static int timer(const char *kind, long seconds, long nanoseconds) {
    char text[48];
    sprintf(text, "%ld.%09ld", seconds, nanoseconds);
    return request(kind, text, NULL, NULL);
}

unsigned alarm(unsigned seconds) { return close(timer("alarm", seconds, 0)); }
int timer_delete(timer_t id) { return alarm(0); }

int timer_settime(timer_t id, int flags, const struct itimerspec *new, struct itimerspec *old) {
    return close(timer("alarm", new->it_value.tv_sec, new->it_value.tv_nsec));
}

int setitimer(__itimer_which_t which, const struct itimerval *new, struct itimerval *old) {
    return close(timer("alarm", new->it_value.tv_sec, new->it_value.tv_usec * 1000));
}

/* A signal takes effect before its sender goes on. */
int kill(pid_t pid, int number) {
    char nothing;
    if (REAL(kill)(pid, number)) return -1;
    int line = timer("wake", 0, 0);
    TEMP_FAILURE_RETRY(read(line, &nothing, 1));
    return close(line);
}

/* For `read -t` of bash 5.2. */
int pselect(int count, fd_set *in, fd_set *out, fd_set *other, const struct timespec *limit,
            const sigset_t *mask) {
    if (!in || !limit || !(limit->tv_sec || limit->tv_nsec))
        return REAL(pselect)(count, in, out, other, limit, mask);
    int line = timer("wake", limit->tv_sec, limit->tv_nsec);
    FD_SET(line, in);
    int ready = REAL(pselect)(line < count ? count : line + 1, in, out, other, NULL, mask);
    if (ready > 0 && FD_ISSET(line, in)) ready--;
    FD_CLR(line, in);
    close(line);
    return ready;
}
