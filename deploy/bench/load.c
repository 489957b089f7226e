// The client of the benchmarks of keys and of the catalog. It speaks HTTP/1.1 and gRPC, so that all systems get the same load at
// the same cost. Each client sends its next request when it has an answer.
//
// Usage: load ADDRESS PORT CLIENTS SECONDS KEYS COUNT METHOD PATH BODY EXPECTED
//   METHOD    that of HTTP; or GRPC, with a connection for each client; or GRPC1, with one connection for all of them
//   PATH      in it and in BODY, eight # (twice at most) become the number of a key, from 0 to KEYS - 1 in turn
//   BODY      in it, twelve @ become a number that no earlier request had, so that every write changes its value
//   COUNT     ends the run after so many answers; 0 for no limit
//   EXPECTED  a text that every answer must contain
// Prints: answers a second, p50 and p99 in ms, the number of answers, and its own processor time for each in microseconds.
// Wrong answers are reported and not counted. The run fails if they are more than one in a thousand.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { CLIENTS_LIMIT = 512, REQUEST_LIMIT = 2048, INPUT_LIMIT = 1 << 18, SAMPLES_LIMIT = 1 << 24, SILENCE_MS = 30000 };
// HTTP/2 (RFC 9113): types of frames, their flags, and sizes.
enum { DATA = 0, HEADERS = 1, RST_STREAM = 3, SETTINGS = 4, PING = 6, GOAWAY = 7, WINDOW_UPDATE = 8 };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4, FRAME_HEAD = 9, FIRST_WINDOW = 65535 };

typedef struct {
    // Zero while the client has no request under way.
    double since;
    uint32_t stream;
    bool has_message;
} Client;

typedef struct {
    int socket;
    Client clients[CLIENTS_LIMIT];
    uint32_t next_stream;
    long window;
    size_t received;
    unsigned char input[INPUT_LIMIT];
} Connection;

static struct sockaddr_in server = {.sin_family = AF_INET};
static const char *path, *expected;
static bool is_grpc;
static int events, clients_each;
static long keys, count, sent, answered, failed, first_serial;
static char request[REQUEST_LIMIT], *key_digits[2], *serial_digits;
static size_t request_size, output_size;
// What one connection sends in one call.
static unsigned char output[INPUT_LIMIT + CLIENTS_LIMIT * 2 * REQUEST_LIMIT];
static float samples[SAMPLES_LIMIT];

static double seconds_of(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void append(const void *bytes, size_t size) {
    memcpy(output + output_size, bytes, size);
    output_size += size;
}

static void append_frame(int type, int flags, uint32_t stream, const void *payload, size_t size) {
    append((unsigned char[]){size >> 16, size >> 8, size, type, flags}, 5);
    append(&(uint32_t){htonl(stream)}, 4);
    append(payload, size);
}

static void flush(Connection *connection) {
    if (output_size && send(connection->socket, output, output_size, MSG_NOSIGNAL) != (ssize_t)output_size) err(1, "send");
    output_size = 0;
}

static uint32_t number_at(const unsigned char *bytes) { return (uint32_t)bytes[0] << 24 | bytes[1] << 16 | bytes[2] << 8 | bytes[3]; }

static void write_digits(char *digits, int width, long number) {
    for (; digits && width > 0; number /= 10) digits[--width] = '0' + number % 10;
}

// The first call puts its four fields into HPACK's table (RFC 7541 section 6.2.1), and later calls name them by their index.
static void append_call(Connection *connection, Client *client) {
    char fields[REQUEST_LIMIT] = "\x83\x86\xc1\xc0\xbf\xbe";
    if (connection->next_stream == 1)
        snprintf(fields, sizeof fields, "\x83\x86\x44%c%s\x41\4peer\x5f\20application/grpc\x40\2te\10trailers", (int)strlen(path), path);
    client->stream = connection->next_stream;
    connection->next_stream += 2;
    connection->window -= request_size;
    append_frame(HEADERS, END_HEADERS, client->stream, fields, strlen(fields));
    append_frame(DATA, END_STREAM, client->stream, request, request_size);
}

// Sends a request for each client of the connection that has none.
static void send_requests(Connection *connection) {
    for (Client *client = connection->clients; client < connection->clients + clients_each; client++) {
        if (client->since || (count && sent - failed >= count) || connection->window < (long)request_size) continue;
        for (int place = 0; place < 2; place++) write_digits(key_digits[place], 8, sent % keys);
        write_digits(serial_digits, 12, first_serial + sent++);
        *client = (Client){.since = seconds_of(CLOCK_MONOTONIC)};
        if (is_grpc) append_call(connection, client);
        else append(request, request_size);
    }
    flush(connection);
}

static void open_connection(Connection *connection) {
    connection->socket = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(connection->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (connect(connection->socket, (struct sockaddr *)&server, sizeof server)) err(1, "connect");
    epoll_ctl(events, EPOLL_CTL_ADD, connection->socket, &(struct epoll_event){EPOLLIN, {.ptr = connection}});
    connection->next_stream = 1;
    connection->window = FIRST_WINDOW;
    if (!is_grpc) return;
    append("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 24);
    append_frame(SETTINGS, 0, 0, "", 0);
    append_frame(WINDOW_UPDATE, 0, 0, &(uint32_t){htonl(INT32_MAX - FIRST_WINDOW)}, 4);
    flush(connection);
}

static void finish(Client *client, bool is_right, const void *answer, size_t size) {
    if (is_right && answered < SAMPLES_LIMIT) samples[answered++] = (seconds_of(CLOCK_MONOTONIC) - client->since) * 1000;
    if (!is_right && failed++ == 0) warnx("a wrong answer: %.*s", (int)(size < 400 ? size : 400), (const char *)answer);
    *client = (Client){0};
}

static void read_http(Connection *connection) {
    char *text = (char *)connection->input, *end = text + connection->received;
    *end = 0;
    char *body = strstr(text, "\r\n\r\n");
    if (!body) return;
    char *length = memmem(text, body - text, "Content-Length: ", 16);
    bool is_whole = length ? end - body - 4 >= atol(length + 16) : strstr(body, "\r\n0\r\n") && !strcmp(end - 4, "\r\n\r\n");
    if (!is_whole) return;
    finish(connection->clients, !strncmp(text, "HTTP/1.1 20", 11) && strstr(body, expected), text, end - text);
    connection->received = 0;
    if (!memmem(text, body - text, "Connection: close", 17)) return;
    close(connection->socket);
    open_connection(connection);
}

// A call that fails has trailers and no message, so the status itself need not be decoded.
static void read_frames(Connection *connection) {
    unsigned char *frame = connection->input, *end = frame + connection->received;
    for (size_t size; end - frame >= FRAME_HEAD && (size = number_at(frame) >> 8) <= (size_t)(end - frame - FRAME_HEAD);
         frame += FRAME_HEAD + size) {
        unsigned char type = frame[3], flags = frame[4], *payload = frame + FRAME_HEAD;
        uint32_t stream = number_at(frame + 5);
        if (type == GOAWAY) errx(1, "the server ended the connection");
        if (type == SETTINGS && !(flags & ACK)) append_frame(SETTINGS, ACK, 0, "", 0);
        if (type == PING && !(flags & ACK)) append_frame(PING, ACK, 0, payload, size);
        if (type == WINDOW_UPDATE && !stream && size == 4) connection->window += number_at(payload);
        Client *client = connection->clients, *last = client + clients_each;
        while (client < last && client->stream != stream) client++;
        if (!stream || client == last) continue;
        if (type == DATA && memmem(payload, size, expected, strlen(expected))) client->has_message = true;
        if (type == RST_STREAM || (type == HEADERS && flags & END_STREAM))
            finish(client, type == HEADERS && client->has_message, "a call of gRPC without the expected message", 43);
    }
    connection->received = end - frame;
    memmove(connection->input, frame, connection->received);
}

static void prepare_request(const char *method, const char *body) {
    if (strlen(path) > 126 || strlen(body) > REQUEST_LIMIT - 400) errx(64, "the request is too long");
    if (is_grpc) {
        // A byte that says "not compressed", the length, and the message.
        memcpy(request + 1, &(uint32_t){htonl(strlen(body))}, 4);
        request_size = stpcpy(request + 5, body) - request;
    } else {
        // The v2 API of etcd reads its value only from a form.
        const char *type = strncmp(path, "/v2/", 4) ? "" : "Content-Type: application/x-www-form-urlencoded\r\n";
        request_size = snprintf(request, sizeof request, "%.8s %s HTTP/1.1\r\nHost: %s\r\n%sContent-Length: %zu\r\n\r\n%s", method,
                                path, inet_ntoa(server.sin_addr), type, strlen(body), body);
    }
    key_digits[0] = memmem(request, request_size, "########", 8);
    key_digits[1] = key_digits[0] ? strstr(key_digits[0] + 8, "########") : NULL;
    serial_digits = memmem(request, request_size, "@@@@@@@@@@@@", 12);
    first_serial = seconds_of(CLOCK_REALTIME) * 1e6;
}

static int ascending(const void *left, const void *right) {
    return (*(const float *)left > *(const float *)right) - (*(const float *)left < *(const float *)right);
}

int main(int argc, char **argv) {
    if (argc != 11) errx(64, "usage: load ADDRESS PORT CLIENTS SECONDS KEYS COUNT METHOD PATH BODY EXPECTED");
    int clients = atoi(argv[3]);
    keys = atol(argv[5]);
    count = atol(argv[6]);
    if (!inet_aton(argv[1], &server.sin_addr) || clients < 1 || clients > CLIENTS_LIMIT || keys < 1)
        errx(64, "give an IPv4 address, 1 to %d clients, and at least one key", CLIENTS_LIMIT);
    server.sin_port = htons(atoi(argv[2]));
    is_grpc = !strncmp(argv[7], "GRPC", 4);
    clients_each = strcmp(argv[7], "GRPC1") ? 1 : clients;
    path = argv[8];
    expected = argv[10];
    prepare_request(argv[7], argv[9]);
    events = epoll_create1(0);
    Connection *connections = calloc(clients / clients_each, sizeof(Connection));
    if (!connections) err(1, "calloc");
    for (int index = 0; index < clients / clients_each; index++) open_connection(&connections[index]);
    double start = seconds_of(CLOCK_MONOTONIC), elapsed = 0;
    for (int index = 0; index < clients / clients_each; index++) send_requests(&connections[index]);
    while (elapsed < atof(argv[4]) && (!count || answered < count)) {
        struct epoll_event ready[CLIENTS_LIMIT];
        int ready_count = epoll_wait(events, ready, CLIENTS_LIMIT, SILENCE_MS);
        if (ready_count == 0) errx(1, "no answer for %d ms", SILENCE_MS);
        for (int index = 0; index < ready_count; index++) {
            Connection *connection = ready[index].data.ptr;
            ssize_t size = recv(connection->socket, connection->input + connection->received, INPUT_LIMIT - 1 - connection->received, 0);
            if (size <= 0) errx(1, "a connection ended, or an answer is longer than %d bytes", INPUT_LIMIT);
            connection->received += size;
            (is_grpc ? read_frames : read_http)(connection);
            send_requests(connection);
        }
        elapsed = seconds_of(CLOCK_MONOTONIC) - start;
    }
    if (!answered || failed * 1000 > answered) errx(1, "%ld of %ld answers were wrong", failed, failed + answered);
    double own = seconds_of(CLOCK_PROCESS_CPUTIME_ID);
    qsort(samples, answered, sizeof(float), ascending);
    printf("%.0f %.2f %.2f %ld %.0f\n", answered / elapsed, samples[answered / 2], samples[answered * 99 / 100], answered, own * 1e6 / answered);
}
