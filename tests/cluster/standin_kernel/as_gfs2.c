/* A STAND-IN for GFS2: preloaded, it makes ext4 pass for GFS2 in the mount table and in statfs. */
#define _GNU_SOURCE
#include <linux/fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define GFS2_MAGIC 0x01161970

static int is_mount_table(const char *name, int file)
{
    struct statfs place;
    return (!strcmp(name, "mounts") || !strcmp(name, "mountinfo"))
        && !fstatfs(file, &place) && place.f_type == PROC_SUPER_MAGIC;
}

int openat64(int folder, const char *path, int flags, mode_t mode)
{
    int file = syscall(SYS_openat, folder, path, flags, mode);
    if (file < 0 || flags & O_PATH || !is_mount_table(basename(path), file))
        return file;

    FILE *table = fdopen(file, "r");
    int copy = memfd_create("mounts", flags & O_CLOEXEC ? MFD_CLOEXEC : 0);
    char *line = NULL, *type;
    size_t size;
    while (getline(&line, &size, table) > 0) {
        if ((type = strstr(line, " ext4 ")))
            memcpy(type, " gfs2 ", 6);
        dprintf(copy, "%s", line);
    }
    free(line);
    fclose(table);
    lseek(copy, 0, SEEK_SET);
    return copy;
}

int open(const char *path, int flags, mode_t mode) { return openat64(AT_FDCWD, path, flags, mode); }
int open64(const char *path, int flags, mode_t mode) { return open(path, flags, mode); }

int statfs(const char *path, struct statfs *result)
{
    int status = syscall(SYS_statfs, path, result);
    if (!status && result->f_type == EXT4_SUPER_MAGIC)
        result->f_type = GFS2_MAGIC;
    return status;
}

int statfs64(const char *path, struct statfs64 *result) { return statfs(path, (void *)result); }
