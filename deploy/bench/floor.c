// The work that no replicated store with an HTTP/1.1 API can avoid. The leader reads the requests that have arrived, sends them to two
// followers over TLS, and answers once it and one follower have synced them to their disks. It parses nothing and keeps no state.
//
// Usage: floor LOG PEM PORT [FOLLOWER FOLLOWER]; with the addresses of followers it is the leader. PEM has a key and its certificate.
#include <sys/epoll.h>

#include "floor-log.h"

enum { REQUEST_LIMIT = 2048, CLIENTS_LIMIT = BATCH_LIMIT / REQUEST_LIMIT };

// Each request must arrive in one piece, as those of load.c do.
static void lead(int listener, SSL *followers[2]) {
    static const char answer[] = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue";
    int events = epoll_create1(0);
    epoll_ctl(events, EPOLL_CTL_ADD, listener, &(struct epoll_event){EPOLLIN, {.fd = listener}});
    for (;;) {
        struct epoll_event ready[CLIENTS_LIMIT];
        int waiting[CLIENTS_LIMIT], count = 0, ready_count;
        batch.size = 0;
        while (count < CLIENTS_LIMIT && (ready_count = epoll_wait(events, ready, CLIENTS_LIMIT - count, count ? 0 : -1)) > 0)
            for (int index = 0; index < ready_count; index++) {
                int socket = ready[index].data.fd;
                if (socket == listener) {
                    socket = without_delay(accept(listener, NULL, NULL));
                    epoll_ctl(events, EPOLL_CTL_ADD, socket, &(struct epoll_event){EPOLLIN, {.fd = socket}});
                    continue;
                }
                ssize_t size = recv(socket, batch.bytes + batch.size, REQUEST_LIMIT, 0);
                if (size <= 0) {
                    close(socket);
                    continue;
                }
                batch.size += size;
                waiting[count++] = socket;
            }
        if (count) replicate(followers);
        for (int index = 0; index < count; index++) send(waiting[index], answer, sizeof answer - 1, MSG_NOSIGNAL);
    }
}

int main(int argc, char **argv) {
    if (argc != 4 && argc != 6) errx(64, "usage: floor LOG PEM PORT [FOLLOWER FOLLOWER]");
    prepare_links(argv[2], argv[3]);
    int listener = open_member(argv[1]);
    if (argc == 4) follow(listener);
    lead(listener, (SSL *[]){connect_to(argv[4]), connect_to(argv[5])});
}
