import Platform

extension RuntimeConfiguration {
    /// Has every hook on the host read the container's state before it runs.
    ///
    /// A runtime writes that state to the standard input of a hook. `crun` before 1.17 fails with "Broken pipe" if the hook has ended
    /// by then, which a quick one does on a busy machine. `startContainer` hooks stay as they are: their container may have no shell.
    mutating func bufferInputOfHooks() {
        guard let all = hooks, Files.exists(Hook.shell) else { return }
        for (event, programs) in all where event != "startContainer" {
            hooks?[event] = programs.map(\.withBufferedInput)
        }
    }
}

extension RuntimeConfiguration.Hook {
    /// Unlike `sh`, it can give a program another name than its path.
    fileprivate static let shell = "/bin/bash"

    /// The same program with the same arguments and input, started when the input has ended.
    var withBufferedInput: Self {
        let script = #"IFS= read -r -d '' state; exec -a "$1" "$0" "${@:2}" <<<"$state""#
        let arguments = args.flatMap { $0.isEmpty ? nil : $0 } ?? [path]
        return Self(path: Self.shell, args: ["bash", "-p", "-c", script, path] + arguments, env: env, timeout: timeout)
    }
}
