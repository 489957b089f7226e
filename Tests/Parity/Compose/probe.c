// Stands in for every program of a container: its command, its health check and its hooks. It ignores its arguments, connects to
// the test, and answers each request with one line. It writes no file.
//
//   read PATH                  the first line of a file
//   access PATH                "rw", "r-", "-w" or "--" for the container's user
//   resolve NAME               its first IPv4 address
//   listen NAME PORT tcp|udp   from now on, tells each client the service's name and the client's address
//   connect NAME PORT          what the server says
//   exit STATUS
//
// A signal ends it, after the line "signal NUMBER".
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

static int test;
static char answer[1024];

static void report_signal(int number) {
    char line[] = "signal 00\n";
    line[7] += number / 10;
    line[8] += number % 10;
    _exit(write(test, line, sizeof line - 1) < 0);
}

static int resolve(const char *name, int port, struct sockaddr_in *address) {
    struct addrinfo hints = {.ai_family = AF_INET}, *found;
    if (getaddrinfo(name, NULL, &hints, &found) != 0) return 0;
    *address = *(struct sockaddr_in *)found->ai_addr;
    address->sin_port = htons(port);
    freeaddrinfo(found);
    return 1;
}

static void *serve(void *argument) {
    int server = (intptr_t)argument;
    for (;;) {
        char line[512];
        struct sockaddr_in peer;
        socklen_t size = sizeof peer;
        int client = accept(server, (struct sockaddr *)&peer, &size);
        int is_udp = client < 0 && errno == EOPNOTSUPP;
        if ((is_udp ? recvfrom(server, line, sizeof line, 0, (struct sockaddr *)&peer, &size) : client) < 0) return NULL;
        snprintf(line, sizeof line, "%s from %s", getenv("PROBE_SERVICE"), inet_ntoa(peer.sin_addr));
        sendto(is_udp ? server : client, line, strlen(line), MSG_NOSIGNAL, (struct sockaddr *)&peer, size);
        if (!is_udp) close(client);
    }
}

static const char *listen_on(struct sockaddr_in address, int type) {
    int server = socket(AF_INET, type, 0), on = 1;
    pthread_t thread;
    setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(server, (struct sockaddr *)&address, sizeof address) < 0) return strerror(errno);
    if (type == SOCK_STREAM && listen(server, 64) < 0) return strerror(errno);
    return pthread_create(&thread, NULL, serve, (void *)(intptr_t)server) == 0 ? "listens" : "no thread";
}

static const char *connect_to(struct sockaddr_in address) {
    int client = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(client, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){.tv_sec = 1}, sizeof(struct timeval));
    setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 20}, sizeof(struct timeval));
    int is_answered = connect(client, (struct sockaddr *)&address, sizeof address) == 0 && read(client, answer, sizeof answer - 1) > 0;
    close(client);
    return is_answered ? answer : "unreachable";
}

static const char *first_line(const char *path) {
    FILE *file = fopen(path, "r");
    if (!file) return strerror(errno);
    if (fgets(answer, sizeof answer, file)) answer[strcspn(answer, "\n")] = 0;
    fclose(file);
    return answer;
}

static const char *perform(const char *verb, const char *rest) {
    if (!strcmp(verb, "exit")) exit(atoi(rest));
    if (!strcmp(verb, "read")) return first_line(rest);
    if (!strcmp(verb, "access")) {
        answer[0] = access(rest, R_OK) == 0 ? 'r' : '-';
        answer[1] = access(rest, W_OK) == 0 ? 'w' : '-';
        return answer;
    }
    char name[256] = "", protocol[4] = "";
    int port = 0;
    struct sockaddr_in address;
    sscanf(rest, "%255s %d %3s", name, &port, protocol);
    if (!resolve(name, port, &address)) return "unknown";
    if (!strcmp(verb, "listen")) return listen_on(address, strcmp(protocol, "udp") ? SOCK_STREAM : SOCK_DGRAM);
    if (!strcmp(verb, "connect")) return connect_to(address);
    return inet_ntoa(address.sin_addr);
}

int main(void) {
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/.probe/socket"};
    test = socket(AF_UNIX, SOCK_STREAM, 0);
    for (int number = 1; number < NSIG; number++) {
        if (number != SIGWINCH && number != SIGCONT && number != SIGURG) signal(number, report_signal);
    }
    dprintf(STDOUT_FILENO, "probe of %s\n", getenv("PROBE_SERVICE"));
    if (connect(test, (struct sockaddr *)&address, sizeof address) < 0) {
        perror(address.sun_path);
        return 1;
    }
    FILE *requests = fdopen(test, "r");
    char verb[16], rest[4096];
    while (fscanf(requests, "%15s %4095[^\n]", verb, rest) == 2) {
        memset(answer, 0, sizeof answer);
        dprintf(test, "%s\n", perform(verb, rest));
    }
    return 1;
}
