/// Ends the command with the exit status of a program in a container, without a message.
struct ProgramExit: Error {
    var status: Int32
}
