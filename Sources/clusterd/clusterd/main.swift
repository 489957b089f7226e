import DNS
import Daemon
import Glibc
import Model
import Overlay
import Platform
import Volumes

// `clusterd resolver` is the node's name server, `clusterd relay` serves published ports on IPv6, `clusterd lease-guard` enforces
// the leases of volumes, and `clusterd floating-guard` gives up the floating address. The daemon starts them as processes that outlive it.
let arguments: [String]
do { arguments = try ProgramArguments.read() } catch {
    try? Files.write(STDERR_FILENO, Array("clusterd: \(error)\n".utf8))
    exitProcess(64)
}
switch arguments.first {
case "resolver":
    exitProcess(await ResolverCommand.run(arguments: Array(arguments.dropFirst())))
case LeaseGuard.command:
    exitProcess(LeaseGuard.run(time: SystemTime()))
case RelayProcess.command where arguments.count == 2:
    exitProcess(await RelayProcess.run(socket: arguments[1]))
case FloatingGuard.command where arguments.count == 2:
    exitProcess(FloatingGuard.run(file: arguments[1]))
case "cleanup":
    exitProcess(await CleanupCommand.run(arguments: Array(arguments.dropFirst())))
case "--help", "-h", "help":
    print(DaemonConfiguration.usage, terminator: "")
case let word? where word.hasPrefix("--help="):
    let formats = ManualPage.Format.allCases.map(\.rawValue)
    guard let format = ManualPage.Format(rawValue: String(word.dropFirst("--help=".count))) else {
        let text = "clusterd: --help takes \(formats.joined(separator: " or ")), or no value\n"
        try? Files.write(STDERR_FILENO, Array(text.utf8))
        exitProcess(64)
    }
    print(DaemonConfiguration.referencePage.text(format), terminator: "")
case "--version", "-v", "version":
    print("clusterd \(EngineAPI.product)")
default:
    exitProcess(await DaemonCommand.run(arguments: arguments))
}
