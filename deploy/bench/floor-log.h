// The replicated log of the floor programs: a leader sends batches to two followers over TLS, and all three sync them to their disks.
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdint.h>
#include <unistd.h>

enum { BATCH_LIMIT = 1 << 20, LOG_BYTES = 16 << 20, CONNECT_ATTEMPTS = 200 };

static struct {
    uint32_t size;
    char bytes[BATCH_LIMIT];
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

static SSL *connect_to(const char *member) {
    address.sin_addr.s_addr = inet_addr(member);
    for (int attempt = 0; attempt < CONNECT_ATTEMPTS; attempt++, usleep(50000)) {
        int link = socket(AF_INET, SOCK_STREAM, 0);
        if (!connect(link, (struct sockaddr *)&address, sizeof address)) return secure(link, SSL_connect);
        close(link);
    }
    err(1, "%s", member);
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

// The file has a key and its certificate. All members listen on the same port.
static void prepare_links(const char *pem, const char *port) {
    context = SSL_CTX_new(TLS_method());
    SSL_CTX_set_num_tickets(context, 0);
    if (!SSL_CTX_use_certificate_chain_file(context, pem) || !SSL_CTX_use_PrivateKey_file(context, pem, SSL_FILETYPE_PEM))
        errx(1, "cannot read %s", pem);
    address.sin_port = htons(atoi(port));
}

// Fills the log file, and returns the listening socket.
static int open_member(const char *log) {
    if ((log_file = open(log, O_WRONLY | O_CREAT, 0600)) < 0) err(1, "%s", log);
    batch.size = sizeof batch.bytes;
    for (size_t written = 0; written < LOG_BYTES; written += batch.size) store_batch();
    batch.size = 0;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, SOMAXCONN)) err(1, "port %d", ntohs(address.sin_port));
    return listener;
}
