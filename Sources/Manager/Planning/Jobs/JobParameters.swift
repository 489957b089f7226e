import Model
import Platform

/// The variables that users give to single runs of a job: those that the label `martlet.job.parameters` names, or any where there is
/// no such label.
package struct JobParameters: Equatable {
    enum Limits {
        static let names = 64
        /// Of names and values of one run. The service keeps them while they are in its history.
        static let bytes = 4 << 10
    }

    /// Sorted.
    let required: [String]
    let optional: [String]

    init(_ text: String) throws(JobSchedule.Failure) {
        let words = text.split(byte: ",").map { String($0).trimmed }
        let names = words.map { $0.utf8.last == UInt8(ascii: "?") ? String($0.dropLast()) : $0 }
        guard words.count <= Limits.names, names.allSatisfy(Self.isName), Set(names).count == names.count else {
            throw JobSchedule.Failure(
                description:
                    "the label \(Label.jobParameters) must be names of variables, such as NAME,DATE? with a question "
                    + "mark after those that may be left out, not '\(text.prefix(80))'")
        }
        let pairs = zip(words, names)
        required = pairs.filter { $0 == $1 }.map(\.1).sorted()
        optional = pairs.filter { $0 != $1 }.map(\.1).sorted()
    }

    /// Letters, digits and `_`, as shells take them.
    static func isName(_ name: String) -> Bool {
        guard let first = name.utf8.first, !first.isDigit else { return false }
        return name.utf8.allSatisfy {
            $0.isAlphanumeric || $0 == 95
        }
    }

    /// Whether a run may have these variables.
    ///
    /// - Parameter declared: nil if any are taken.
    package static func check(_ given: [String: String], against declared: JobParameters?) throws(Refusal) {
        for (name, value) in given.sorted(by: { $0.key < $1.key }) {
            guard name != JobRun.variable else {
                throw Refusal(
                    .invalid, "the name \(name) is reserved: the managers set it for each run. Use another name")
            }
            guard isName(name) else {
                throw Refusal(
                    .invalid, "'\(name.prefix(60))' cannot be the name of a parameter: use letters, digits and _")
            }
            // Expanded on the node, as all of the environment.
            guard !value.utf8.contains(0), value.cut(bytes: "{{").after == nil else {
                throw Refusal(.invalid, "the value of \(name) cannot contain '{{', which begins a placeholder")
            }
            if let declared, !(declared.required + declared.optional).contains(name) {
                let names = declared.required + declared.optional.map { $0 + "?" }
                throw Refusal(
                    .invalid,
                    "the job has no parameter \(name). "
                        + (names.isEmpty ? "It takes none" : "It takes \(names.joined(separator: ", "))"))
            }
        }
        if let missing = declared?.required.first(where: { given[$0] == nil }) {
            throw Refusal(.invalid, "the parameter \(missing) is missing: add \(missing)=VALUE")
        }
        let size = given.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
        guard given.count <= Limits.names, size <= Limits.bytes else {
            throw Refusal(
                .invalid, "the parameters of a run can have at most \(Limits.names) names and \(Limits.bytes) bytes")
        }
    }
}

extension ServiceSpec {
    /// Nil for a job whose runs take any variables.
    ///
    /// - Throws: what is wrong with the label.
    package func jobParameters() throws(JobSchedule.Failure) -> JobParameters? {
        guard let text = labels?[Label.jobParameters.name] else { return nil }
        guard isJob else {
            throw JobSchedule.Failure(
                description:
                    "the label \(Label.jobParameters) needs a job. \(jobModeAdvice)")
        }
        let parameters = try JobParameters(text)
        if isScheduled, let name = parameters.required.first {
            throw JobSchedule.Failure(
                description:
                    "the label \(Label.jobParameters): \(name) has no value in runs by the schedule. Write '\(name)?' and give the "
                    + "service a variable of that name")
        }
        return parameters
    }

    /// Whether deploying the job runs it: neither its schedule nor users' parameters are waited for.
    package var runsWhenDeployed: Bool { !isScheduled && labels?[Label.jobParameters.name] == nil }

    /// Whether `--force` may run it.
    package var runsWhenForced: Bool { (try? jobParameters())?.required.isEmpty ?? true }
}
