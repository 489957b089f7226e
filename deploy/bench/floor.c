// The work that no replicated store with an HTTP/1.1 API can avoid. The leader reads the requests that have arrived, sends them to two
// followers over TLS, and answers once it and one follower have synced them to their disks. It parses nothing and keeps no state.
//
// Usage: floor LOG PEM PORT [FOLLOWER FOLLOWER]; with the addresses of followers it is the leader. PEM has a key and its certificate.
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { CLIENTS_LIMIT = 512, REQUEST_LIMIT = 2048, LOG_BYTES = 16 << 20, CONNECT_ATTEMPTS = 200 };

static struct {
    uint32_t size;
    char bytes[CLIENTS_LIMIT * REQUEST_LIMIT];
} batch;
static struct sockaddr_in address = {.sin_family = AF_INET};
static SSL_CTX *context;
static int log_file;

// The log is a ring in a file whose blocks exist, so a sync changes no metadata.
static void store_batch(void) {
    static off_t offset;
    if (offset + batch.size > LOG_BYTES) offset = 0;
    if (pwrite(log_file, batch.bytes, batch.size, offset) != batch.size || fdatasync(log_file)) err(1, "log");
    offset += batch.size;
}

static int without_delay(int socket) {
    if (setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int))) err(1, "socket");
    return socket;
}

static SSL *secure(int socket, int (*handshake)(SSL *)) {
    SSL *link = SSL_new(context);
    if (!SSL_set_fd(link, without_delay(socket)) || handshake(link) != 1) errx(1, "the handshake failed");
    return link;
}

static void read_all(SSL *link, void *bytes, size_t size) {
    for (size_t done = 0, more; done < size; done += more)
        if (!SSL_read_ex(link, (char *)bytes + done, size - done, &more)) errx(1, "the other member is gone");
}

static void follow(int listener) {
    SSL *leader = secure(accept(listener, NULL, NULL), SSL_accept);
    for (;;) {
        read_all(leader, &batch.size, sizeof batch.size);
        if (batch.size > sizeof batch.bytes) errx(1, "a batch is too long");
        read_all(leader, batch.bytes, batch.size);
        store_batch();
        SSL_write(leader, "", 1);
    }
}

static SSL *connect_to(const char *follower) {
    address.sin_addr.s_addr = inet_addr(follower);
    for (int attempt = 0; attempt < CONNECT_ATTEMPTS; attempt++, usleep(50000)) {
        int link = socket(AF_INET, SOCK_STREAM, 0);
        if (!connect(link, (struct sockaddr *)&address, sizeof address)) return secure(link, SSL_connect);
        close(link);
    }
    err(1, "%s", follower);
}

// Returns once the leader and one follower have the batch on their disks.
static void replicate(SSL *followers[2]) {
    static long sent, acknowledged[2];
    struct pollfd links[2] = {{SSL_get_fd(followers[0]), POLLIN, 0}, {SSL_get_fd(followers[1]), POLLIN, 0}};
    for (int index = 0; index < 2; index++) SSL_write(followers[index], &batch, sizeof batch.size + batch.size);
    sent++;
    store_batch();
    while (acknowledged[0] < sent && acknowledged[1] < sent && poll(links, 2, -1) > 0)
        for (int index = 0; index < 2; index++) {
            if (!links[index].revents) continue;
            read_all(followers[index], &(char){0}, 1);
            acknowledged[index]++;
        }
}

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
    if ((log_file = open(argv[1], O_WRONLY | O_CREAT, 0600)) < 0) err(1, "%s", argv[1]);
    batch.size = sizeof batch.bytes;
    for (size_t written = 0; written < LOG_BYTES; written += batch.size) store_batch();
    context = SSL_CTX_new(TLS_method());
    SSL_CTX_set_num_tickets(context, 0);
    if (!SSL_CTX_use_certificate_chain_file(context, argv[2]) || !SSL_CTX_use_PrivateKey_file(context, argv[2], SSL_FILETYPE_PEM))
        errx(1, "cannot read %s", argv[2]);
    address.sin_port = htons(atoi(argv[3]));
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, CLIENTS_LIMIT)) err(1, "port %s", argv[3]);
    if (argc == 4) follow(listener);
    lead(listener, (SSL *[]){connect_to(argv[4]), connect_to(argv[5])});
}
