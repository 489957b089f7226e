import Glibc
import HTTP
import Platform

// simulate-agents SOCKET TOKEN MANAGER:PORT COUNT [BEFORE]: so many nodes join the cluster and speak for tasks that they do not run.
// BEFORE is the number of nodes that other such processes have. Answers at the unix socket, until it is killed:
//   GET /?since=MICROS    how many nodes are connected, of those that registered since then, and how many tasks run
//   GET /services/NAME    the same for the tasks of one service, and when the last of them began
//   POST /lost?count=N    so many nodes fall silent at once
//   POST /restart?count=N so many nodes begin anew at once, and read the catalog

let arguments = CommandLine.arguments
guard (5...6).contains(arguments.count), let count = Int(arguments[4]), count > 0,
    let before = arguments.count == 6 ? Int(arguments[5]) : 0, before >= 0
else {
    print("usage: simulate-agents SOCKET TOKEN MANAGER:PORT COUNT [BEFORE]")
    exit(2)
}
var files = rlimit(rlim_cur: 1 << 20, rlim_max: 1 << 20)
_ = setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &files)

let fleet = try Fleet(token: arguments[2], manager: arguments[3])
let server = HTTPServer(loop: try EventLoop(name: "api"), router: fleet.router)
try server.listen(on: .unix(arguments[1]))
try await fleet.recruit(before..<before + count)
while true { try await Task.sleep(for: .seconds(3_600)) }
