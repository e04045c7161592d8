// For LD_PRELOAD: the clocks of this process do not count the time of a pause, as in a virtual machine that
// was stopped.
//
// $STOPPED_CLOCK names a file with one line: the milliseconds that the clocks have lost, at first 0. To pause
// a host, stop all processes that use the file (SIGSTOP), and wait. Then add the time for which all were
// stopped, and continue them. Overwrite the file, do not replace it. If you add more than that time, the
// clocks run backwards.
//
// The kernel's timers keep the real time, so a timerfd or epoll_wait may end early. Asio then reads the clock
// and waits for the rest. A wait until an absolute time, such as pthread_cond_clockwait, always ends early by
// the lost time.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int ask_kernel(clockid_t clock, struct timespec* now) {
    return (int)syscall(SYS_clock_gettime, clock, now);
}

// Other libraries may read a clock before open_file() has run.
static int (*real_clock)(clockid_t, struct timespec*) = ask_kernel;
static const char* volatile lost_text = "0";

// The file is mapped, so that reading a clock needs no system call and measurements are not distorted.
__attribute__((constructor)) static void open_file(void) {
    const char* name = getenv("STOPPED_CLOCK");
    if (name == NULL) return;
    const int file = open(name, O_RDONLY | O_CLOEXEC);
    const char* text = mmap(NULL, 32, PROT_READ, MAP_SHARED, file, 0);
    if (text == MAP_FAILED) {
        perror(name);
        _exit(1);
    }
    close(file);
    lost_text = text;
    real_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec* now) {
    if (clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID)
        return real_clock(clock, now);
    long long lost_ms = 0;
    do { // a pause may begin between the two reads
        lost_ms = atoll(lost_text);
        if (real_clock(clock, now) != 0) return -1;
    } while (lost_ms != atoll(lost_text));
    const long long ns = now->tv_sec * 1000000000LL + now->tv_nsec - lost_ms * 1000000;
    now->tv_sec = ns / 1000000000;
    now->tv_nsec = ns % 1000000000;
    return 0;
}

int gettimeofday(struct timeval* now, void* zone) {
    (void)zone;
    struct timespec exact;
    if (clock_gettime(CLOCK_REALTIME, &exact) != 0) return -1;
    TIMESPEC_TO_TIMEVAL(now, &exact);
    return 0;
}

time_t time(time_t* result) {
    struct timespec now;
    if (clock_gettime(CLOCK_REALTIME, &now) != 0) return -1;
    if (result != NULL) *result = now.tv_sec;
    return now.tv_sec;
}
