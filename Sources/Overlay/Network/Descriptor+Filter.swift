import CLinux
import Glibc
import Platform

extension Descriptor {
    /// Attaches a classic BPF program that decides which packets the socket receives.
    func attach(filter: [sock_filter]) throws(SystemError) {
        var program = filter
        let number = rawValue
        let result = program.withUnsafeMutableBufferPointer { instructions in
            var filter = sock_fprog(len: UInt16(instructions.count), filter: instructions.baseAddress)
            return setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &filter, socklen_t(MemoryLayout<sock_fprog>.size))
        }
        try checked(result, "setsockopt", "SO_ATTACH_FILTER")
    }
}
