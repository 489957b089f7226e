internal import CLinux
internal import Glibc

extension Terminal {
    /// Lines and columns of a terminal; nil if the descriptor is none, or does not know.
    public static func size(_ descriptor: Int32 = 1) -> (rows: Int, columns: Int)? {
        var size = winsize()
        guard isInteractive(descriptor), cl_ioctl_pointer(descriptor, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0
        else { return nil }
        return (Int(size.ws_row), Int(size.ws_col))
    }

    /// Hands on each key that is pressed on standard input as it is: nothing is shown, and no key ends the program (termios(3),
    /// cfmakeraw). However the program ends, but for SIGKILL, the terminal is as before; `leaveRaw` does so earlier.
    ///
    /// - Returns: false if standard input is no terminal.
    public static func enterRaw() -> Bool {
        guard tcgetattr(STDIN_FILENO, &formerTerminal) == 0 else { return false }
        for number in [SIGTERM, SIGHUP, SIGINT, SIGQUIT, SIGPIPE, SIGABRT, SIGSEGV, SIGILL, SIGBUS, SIGTRAP] {
            var action = sigaction()
            action.__sigaction_handler.sa_handler = { number in
                // All of these may be called here (signal-safety(7)).
                tcsetattr(STDIN_FILENO, TCSANOW, &formerTerminal)
                _ = signal(number, SIG_DFL)
                raise(number)
            }
            // Once the handler returns, the signal comes again and does what it does by default.
            sigaction(number, &action, nil)
        }
        atexit { Terminal.leaveRaw() }
        var raw = formerTerminal
        cfmakeraw(&raw)
        isRaw = true
        return tcsetattr(STDIN_FILENO, TCSANOW, &raw) == 0
    }

    /// Gives the terminal back as it was. Harmless when repeated.
    public static func leaveRaw() {
        guard isRaw else { return }
        isRaw = false
        tcsetattr(STDIN_FILENO, TCSADRAIN, &formerTerminal)
    }
}

/// As the terminal was before it was raw. Written before the handlers that read it are there; a program has one terminal.
nonisolated(unsafe) private var formerTerminal = termios()
/// Read and written by the command's task and, after its end, by `atexit`.
nonisolated(unsafe) private var isRaw = false
