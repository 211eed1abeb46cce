/* The Linux guest's only service, and its process 1. lab/linux_guest.py describes what it does.
 *
 * One thread writes the journal. The other answers HTTP and the power button, also while the disk
 * hangs. JOURNAL_OFFSET and SLOTS come from the compiler's command line.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/input.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/reboot.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

#define SECTOR 512
#define IGNORE -1

/* Record N is the sector N % SLOTS of the journal. `previous` is the checksum of record N - 1. */
struct record {
    uint32_t number, previous;
    char boot[12];
    uint32_t checksum;
};

static struct record journal[SLOTS]; /* as read at boot, and as written since */
static char sectors[SLOTS][SECTOR] __attribute__((aligned(4096)));
static char boot[12];
static int disk;
static const char *_Atomic verdict = "unread";
static _Atomic uint32_t found, acknowledged, conflicts, disk_errors;
static _Atomic int shutdown_delay, ending; /* ending: the argument of reboot(), once asked for */
static _Atomic time_t end_at;
static _Atomic uint32_t to_grow, grown; /* MiB behind the journal */

static time_t now(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec;
}

/* FNV-1a of all fields but the checksum itself. */
static uint32_t checksum(const struct record *record)
{
    uint32_t hash = 2166136261;
    for (size_t i = 0; i < sizeof *record - sizeof record->checksum; i++)
        hash = (hash ^ ((const unsigned char *)record)[i]) * 16777619;
    return hash;
}

static off_t offset_of(uint32_t number)
{
    return JOURNAL_OFFSET + (off_t)(number % SLOTS) * SECTOR;
}

static int read_record(uint32_t number, struct record *record)
{
    if (pread(disk, sectors[0], SECTOR, offset_of(number)) != SECTOR)
        return 0;
    memcpy(record, sectors[0], sizeof *record);
    return 1;
}

static int write_record(const struct record *record)
{
    memset(sectors[0], 0, SECTOR);
    memcpy(sectors[0], record, sizeof *record);
    return pwrite(disk, sectors[0], SECTOR, offset_of(record->number)) == SECTOR && !fsync(disk);
}

static void report_disk_error(void)
{
    disk_errors++;
    dprintf(1, "disk error\n");
}

/* The journal is intact if it is one unbroken chain up to its last record, and nothing else. */
static int verify(void)
{
    static const struct record empty;
    uint32_t last = 0, damaged = 0;

    if (pread(disk, sectors, sizeof sectors, JOURNAL_OFFSET) != sizeof sectors)
        return 0;
    for (int slot = 0; slot < SLOTS; slot++) {
        struct record *record = memcpy(&journal[slot], sectors[slot], sizeof *record);
        if (!memcmp(record, &empty, sizeof empty))
            continue;
        if (record->checksum != checksum(record) || record->number % SLOTS != (uint32_t)slot) {
            *record = empty;
            damaged++;
        } else if (record->number > last)
            last = record->number;
    }
    uint32_t first = last < SLOTS ? 1 : last - SLOTS + 1;
    for (uint32_t number = first; number <= last; number++) {
        const struct record *record = &journal[number % SLOTS];
        damaged += record->number != number ||
                   (number > first && record->previous != journal[(number - 1) % SLOTS].checksum);
    }
    found = acknowledged = last;
    verdict = damaged ? "damaged" : "intact";
    dprintf(1, "boot kvmha %010u %s\njournal %s\n", last, boot, verdict);
    return 1;
}

/* Append one record. A second writer has either replaced our last one, or taken the next. */
static int append(void)
{
    const struct record *ours = &journal[acknowledged % SLOTS];
    struct record last, next, new = {.number = acknowledged + 1, .previous = ours->checksum};

    if (!read_record(acknowledged, &last) || !read_record(new.number, &next))
        return 0;
    int replaced = acknowledged && memcmp(&last, ours, sizeof last);
    if (replaced || (next.number == new.number && memcmp(next.boot, boot, sizeof boot))) {
        const struct record *theirs = replaced ? &last : &next;
        conflicts++;
        dprintf(1, "conflict kvmha %010u %.8s\n", theirs->number, theirs->boot);
    }
    memcpy(new.boot, boot, sizeof boot);
    new.checksum = checksum(&new);
    if (!write_record(&new))
        return 0;
    journal[new.number % SLOTS] = new;
    acknowledged = new.number;
    dprintf(1, "%010u %s\n", new.number, boot);
    return 1;
}

/* Write the next MiB behind the journal, and read it back. */
static int grow(void)
{
    static char data[2][1 << 20] __attribute__((aligned(4096)));
    const ssize_t size = sizeof data[0];
    off_t offset = JOURNAL_OFFSET + sizeof sectors + grown * size;

    memset(data[0], 1 + grown % 255, size);
    if (pwrite(disk, data[0], size, offset) != size || fsync(disk) ||
        pread(disk, data[1], size, offset) != size || memcmp(data[0], data[1], size))
        return 0;
    grown++;
    return 1;
}

/* This thread also ends the guest: like any other, it cannot shut down while its disk hangs. */
static void *write_journal(void *unused)
{
    int verified = 0;

    disk = open("/dev/vda", O_RDWR | O_DIRECT);
    if (disk < 0)
        dprintf(1, "no disk\n");
    while (!ending || now() < end_at) {
        if (disk >= 0 && !((verified = verified || verify()) && append()))
            report_disk_error();
        for (; to_grow; to_grow--)
            if (!grow())
                report_disk_error();
        sleep(1);
    }
    reboot(ending);
    return unused;
}

static void request_end(int how)
{
    if (shutdown_delay == IGNORE) {
        dprintf(1, "shutdown ignored\n");
    } else if (!ending) {
        dprintf(1, "shutdown in %d s\n", shutdown_delay);
        end_at = now() + shutdown_delay;
        ending = how;
    }
}

static void answer(int client)
{
    static const char ok[] = "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n";
    char request[1024] = "";
    size_t size = 0;
    ssize_t got;
    unsigned number;

    setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){2, 0}, sizeof(struct timeval));
    while (!strstr(request, "\r\n\r\n")) {
        if ((got = read(client, request + size, sizeof request - 1 - size)) <= 0)
            return;
        size += got;
    }
    if (sscanf(request, "GET /record/%u", &number) == 1) {
        const struct record *record = &journal[number % SLOTS];
        dprintf(client, "%s{\"number\": %u, \"boot\": \"%s\"}\n", ok, record->number, record->boot);
        return;
    }
    if (sscanf(request, "PUT /shutdown/%u", &number) == 1)
        shutdown_delay = number;
    else if (sscanf(request, "PUT /grow/%u", &number) == 1)
        to_grow += number;
    else if (strstr(request, "PUT /shutdown/ignore ") == request)
        shutdown_delay = IGNORE;
    else if (strstr(request, "GET / ") != request) {
        dprintf(client, "HTTP/1.0 404 Not Found\r\n\r\n");
        return;
    }
    const char *journal_verdict = verdict; /* first: the numbers are set before it */
    dprintf(client,
            "%s{\"boot\": \"%s\", \"journal\": \"%s\", \"found\": %u, \"acknowledged\": %u, "
            "\"conflicts\": %u, \"disk_errors\": %u, \"grown\": %u}\n",
            ok, boot, journal_verdict, found, acknowledged, conflicts, disk_errors, grown);
}

static int listen_http(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    int server = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    bind(server, (struct sockaddr *)&address, sizeof address);
    listen(server, 16);
    return server;
}

static int open_power_button(void)
{
    for (int number = 0;; number++) {
        char path[32], name[32] = "";
        sprintf(path, "/dev/input/event%d", number);
        int device = open(path, O_RDONLY);
        if (device < 0 || (ioctl(device, EVIOCGNAME(31), name) && !strcmp(name, "Power Button")))
            return device;
        close(device);
    }
}

int main(void)
{
    sigset_t requests;
    pthread_t writer;
    struct input_event event;
    struct signalfd_siginfo request;

    uint32_t chance = __rdtsc() ^ time(NULL);
    for (int i = 0; i < 8; i++)
        boot[i] = 'a' + (chance >> 4 * i & 15);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGCHLD, SIG_IGN);
    sigemptyset(&requests);
    sigaddset(&requests, SIGUSR1); /* from /sbin/shutdown: power off */
    sigaddset(&requests, SIGUSR2); /* and reboot */
    sigprocmask(SIG_BLOCK, &requests, NULL);
    struct pollfd sources[] = {
        {listen_http(), POLLIN, 0},
        {open_power_button(), POLLIN, 0},
        {signalfd(-1, &requests, 0), POLLIN, 0},
    };
    pthread_create(&writer, NULL, write_journal, NULL);
    for (;;) {
        poll(sources, 3, -1);
        int client = sources[0].revents ? accept(sources[0].fd, NULL, NULL) : -1;
        if (client >= 0) {
            answer(client);
            close(client);
        }
        if (sources[1].revents && read(sources[1].fd, &event, sizeof event) > 0 &&
            event.type == EV_KEY && event.value)
            request_end(RB_POWER_OFF);
        if (sources[2].revents && read(sources[2].fd, &request, sizeof request) > 0)
            request_end(request.ssi_signo == SIGUSR1 ? RB_POWER_OFF : RB_AUTOBOOT);
    }
}
