internal import Glibc

/// Ends the process without the exit handlers of its libraries. That of OpenSSL frees memory which other threads may still be using.
public func exitProcess(_ status: Int32) -> Never {
    fflush(nil)
    _exit(status)
}
