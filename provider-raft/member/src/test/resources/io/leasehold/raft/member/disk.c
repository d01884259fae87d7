/*
 * A disk that is slow, fails or loses power, for one process that is started with this in LD_PRELOAD.
 *
 * Before each fsync, the file that DISK_FAULT names is read; a number is how many milliseconds that takes longer, and "fail" is an error of the
 * disk.
 *
 * What was not fsynced below the directory DISK_DATA is noted in the directory DISK_NOTES, so that FaultyDisk can take it away:
 *   written-INODE   the lowest offset that was written in that file
 *   renamed-INODE   a line for each file that was renamed in that directory: the old name, the new name, and a link to what it replaced
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int disk_fault(void) {
    char text[32] = {0};
    const char *file = getenv("DISK_FAULT");
    int fd = file ? open(file, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return 0;
    }
    ssize_t size = read(fd, text, sizeof text - 1);
    close(fd);
    if (size >= 4 && strncmp(text, "fail", 4) == 0) {
        errno = EIO;
        return -1;
    }
    usleep(1000 * atoi(text));
    return 0;
}

static int is_data(const char *path) {
    const char *data = getenv("DISK_DATA");
    return data && strncmp(path, data, strlen(data)) == 0;
}

static const char *note(char *path, const char *kind, unsigned long long number) {
    snprintf(path, PATH_MAX, "%s/%s-%llu", getenv("DISK_NOTES"), kind, number);
    return path;
}

/* A negative offset is the file's position. */
static void note_write(int fd, off_t offset) {
    struct stat file;
    char link[32], path[PATH_MAX] = {0};
    if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) {
        return;
    }
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) < 0 || !is_data(path)) {
        return;
    }
    long long at = offset < 0 ? lseek(fd, 0, SEEK_CUR) : offset;
    char text[32] = {0};
    int notes = open(note(path, "written", file.st_ino), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (read(notes, text, sizeof text - 1) <= 0 || at < atoll(text)) {
        syscall(SYS_pwrite64, notes, text, snprintf(text, sizeof text, "%020lld", at), 0);
    }
    close(notes);
}

ssize_t write(int fd, const void *bytes, size_t size) {
    note_write(fd, -1);
    return syscall(SYS_write, fd, bytes, size);
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset) {
    note_write(fd, offset);
    return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

int rename(const char *from, const char *to) {
    struct stat file, directory;
    char path[PATH_MAX], replaced[PATH_MAX];
    if (is_data(to) && stat(from, &file) == 0 && S_ISREG(file.st_mode)) {
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        link(to, note(replaced, "replaced", now.tv_sec * 1000000000ULL + now.tv_nsec));
        snprintf(path, sizeof path, "%.*s", (int)(strrchr(to, '/') - to), to);
        stat(path, &directory);
        int notes = open(note(path, "renamed", directory.st_ino), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        dprintf(notes, "%s\t%s\t%s\n", from, to, replaced);
        close(notes);
    }
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

static int synced(int fd, long call) {
    struct stat file;
    char path[PATH_MAX];
    if (disk_fault() || syscall(call, fd) != 0) {
        return -1;
    }
    if (getenv("DISK_NOTES") && fstat(fd, &file) == 0) {
        unlink(note(path, S_ISDIR(file.st_mode) ? "renamed" : "written", file.st_ino));
    }
    return 0;
}

int fsync(int fd) {
    return synced(fd, SYS_fsync);
}

int fdatasync(int fd) {
    return synced(fd, SYS_fdatasync);
}
