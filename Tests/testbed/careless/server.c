// The writer in each container of the careless test. It stores 25 rows per second, and reports each one to the test. A row is the time in
// microseconds. It either stands in for a database, a message broker or an application, or it is the client of a real database.
//
// Variables:
//   DATA         its directory. With BY_HOSTNAME, it uses a subdirectory that has the name of its host, as RabbitMQ does
//   LEDGER       the name of its files: LEDGER.log has all rows, and LEDGER.tail has the last one
//   DATABASE     if set, it must be the only server in its directory
//   CLIENT       if set, a command that reads SQL. The rows then go to a table, and the arguments are the command of the server, if any
//   ROWS         if set, it exits after that many rows
//   WHO          its service, slot, node and task
//
// Reports, one per line, to the socket /witness/socket:
//   hello TIME LEDGER WHO IS_DATABASE IS_MOUNTED DIRECTORY
//   rival TIME                   another database server has the directory
//   torn TIME                    the tail is newer than the log, which no crash can cause
//   found TIME FILE ROW...       at its start, and whenever the log is replaced. FILE is the device and inode of the log or the directory
//   wrote TIME FILE ROW
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static const useconds_t interval = 40000;
static volatile sig_atomic_t is_stopping;
static FILE *witness;
static int rows_left = INT_MAX;

static void stop(int signal) { is_stopping = signal; }

static long long now(void) {
    struct timeval time;
    gettimeofday(&time, NULL);
    return time.tv_sec * 1000000LL + time.tv_usec;
}

static const char *setting(const char *name) {
    const char *value = getenv(name);
    if (value) return value;
    fprintf(stderr, "%s is not set\n", name);
    exit(1);
}

// Waits until the next row is due. Returns 0 if there is none.
static int wants_row(void) {
    usleep(interval);
    return !is_stopping && rows_left-- > 0;
}

static void report_row(const char *identity, long long row) {
    fprintf(witness, "wrote %lld %s %lld\n", now(), identity, row);
    fflush(witness);
}

// A copy in a restore test may lack the socket.
static FILE *connect_to_witness(void) {
    struct sockaddr_un address = {AF_UNIX, "/witness/socket"};
    int descriptor = socket(AF_UNIX, SOCK_STREAM, 0);
    return connect(descriptor, (struct sockaddr *)&address, sizeof address) == 0 ? fdopen(descriptor, "w") : fopen("/dev/null", "w");
}

static void make_directories(char *path) {
    for (char *slash = strchr(path + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = 0;
        mkdir(path, 0755);
        *slash = '/';
    }
    mkdir(path, 0755);
}

static int is_mounted(const char *directory) {
    struct stat root, own;
    return stat("/", &root) == 0 && stat(directory, &own) == 0 && root.st_dev != own.st_dev;
}

static long long last_row(const char *path) {
    long long row, last = 0;
    FILE *file = fopen(path, "r");
    if (!file) return 0;
    while (fscanf(file, "%lld", &row) == 1) last = row;
    fclose(file);
    return last;
}

static void report_rows(FILE *log, const char *identity) {
    long long row;
    fprintf(witness, "found %lld %s", now(), identity);
    while (fscanf(log, "%lld", &row) == 1) fprintf(witness, " %lld", row);
    fprintf(witness, "\n");
}

// Opens the files by their paths each time, so that it notices when they are replaced.
static int append_row(const char *log_path, const char *tail_path) {
    static struct stat known;
    struct stat current;
    char identity[64];
    FILE *log = fopen(log_path, "a+");
    if (!log || fstat(fileno(log), &current) != 0) return 0;
    snprintf(identity, sizeof identity, "%lu:%lu", (unsigned long)current.st_dev, (unsigned long)current.st_ino);
    if (current.st_ino != known.st_ino || current.st_size < known.st_size) report_rows(log, identity);
    known = current;

    long long row = now();
    if (dprintf(fileno(log), "%lld\n", row) < 0 || fclose(log) != 0) return 0;
    int tail = open(tail_path, O_WRONLY | O_CREAT, 0644);
    if (tail < 0 || dprintf(tail, "%lld\n", row) < 0 || close(tail) != 0) return 0;
    report_row(identity, row);
    return 1;
}

static int write_files(const char *directory) {
    char log[1280], tail[1280];
    snprintf(log, sizeof log, "%s/%s.log", directory, setting("LEDGER"));
    snprintf(tail, sizeof tail, "%s/%s.tail", directory, setting("LEDGER"));
    long long last_in_tail = last_row(tail);
    if (last_in_tail > last_row(log)) fprintf(witness, "torn %lld\n", now());
    do {
        if (!append_row(log, tail)) {
            perror(log);
            return 1;
        }
    } while (wants_row());
    return 0;
}

// Starts a command. With a descriptor, that is its input and its output.
static pid_t spawn(char *const command[], int descriptor) {
    pid_t child = fork();
    if (child != 0) return child;
    if (descriptor >= 0) dup2(descriptor, 0), dup2(descriptor, 1);
    execvp(command[0], command);
    perror(command[0]);
    _exit(127);
}

// Runs statements in the client, and copies the numbers that it prints to `rows`. Returns 0 if the client has exited.
static int query(FILE *client, const char *statements, FILE *rows) {
    char line[64];
    dprintf(fileno(client), "%s;\nselect 'end';\n", statements);
    while (fgets(line, sizeof line, client)) {
        if (strcmp(line, "end\n") == 0) return 1;
        if (rows && atoll(line) > 0) fprintf(rows, " %lld", atoll(line));
    }
    return 0;
}

// Returns NULL if the database does not respond yet.
static FILE *connect_to_database(void) {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return NULL;
    pid_t child = spawn((char *[]){"sh", "-c", getenv("CLIENT"), NULL}, ends[1]);
    close(ends[1]);
    FILE *client = fdopen(ends[0], "r");
    if (query(client, "create table if not exists ledger (moment bigint)", NULL)) return client;
    fclose(client);
    waitpid(child, NULL, 0);
    return NULL;
}

static int write_table(const char *directory, char *const command[]) {
    char identity[64], insert[80];
    struct stat own;
    if (stat(directory, &own) != 0) return 1;
    snprintf(identity, sizeof identity, "%lu:%lu", (unsigned long)own.st_dev, (unsigned long)own.st_ino);
    pid_t server = command[0] ? spawn(command, -1) : 0;
    FILE *client;
    // A signal does not end this wait: an interrupted initdb leaves a directory in which no server starts.
    while (!(client = connect_to_database())) {
        if (!server || waitpid(server, NULL, WNOHANG) != 0) return 1;
        usleep(10 * interval);
    }
    fprintf(witness, "found %lld %s", now(), identity);
    int is_sound = query(client, "select moment from ledger", witness);
    if (is_sound) fprintf(witness, "\n");
    while (is_sound && wants_row()) {
        long long row = now();
        snprintf(insert, sizeof insert, "insert into ledger values (%lld)", row);
        if ((is_sound = query(client, insert, NULL))) report_row(identity, row);
    }
    if (server && kill(server, SIGINT) == 0) waitpid(server, NULL, 0);
    return !is_sound;
}

int main(int count, char *arguments[]) {
    char host[256] = "", directory[1024];
    // Like the entry point of the official image, it runs any other command than the server's in its own place.
    if (count > 2 && strcmp(arguments[2], "postgres") != 0) return execvp(arguments[2], arguments + 2);
    signal(SIGTERM, stop);
    signal(SIGINT, stop);
    signal(SIGPIPE, SIG_IGN);
    if (getenv("ROWS")) rows_left = atoi(getenv("ROWS"));
    if (getenv("BY_HOSTNAME")) gethostname(host, sizeof host - 1);
    snprintf(directory, sizeof directory, "%s/%s", setting("DATA"), host);
    make_directories(directory);

    int is_database = getenv("DATABASE") != NULL;
    witness = connect_to_witness();
    fprintf(witness, "hello %lld %s %s %d %d %s\n", now(), setting("LEDGER"), setting("WHO"), is_database, is_mounted(directory), setting("DATA"));
    // Unlike the lock file of a real database, this lock is visible across containers.
    if (is_database && flock(open(directory, O_RDONLY), LOCK_EX | LOCK_NB) != 0) fprintf(witness, "rival %lld\n", now());
    fflush(witness);
    return getenv("CLIENT") ? write_table(directory, arguments + 1) : write_files(directory);
}
