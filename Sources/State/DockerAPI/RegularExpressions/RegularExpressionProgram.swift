/// Writes the machine's instructions for a pattern.
struct RegularExpressionProgram {
    typealias Failure = RegularExpression.Failure

    private let rules: RegularExpression.Rules
    private(set) var steps: [RegularExpression.Step] = []
    /// Repetitions of nothing write no step, and take time all the same.
    private var nodes = 0

    init(_ rules: RegularExpression.Rules) { self.rules = rules }

    mutating func append(_ node: RegularExpressionNode) throws(Failure) {
        nodes += 1
        guard nodes <= 4 * rules.steps else { throw Self.tooLarge }
        switch node {
        case .step(let step): try append(step)
        case .sequence(let parts): for part in parts { try append(part) }
        case .choice(let parts):
            var ends: [Int] = []
            for part in parts.dropLast() {
                let split = steps.count
                try append(.split(split + 1, split + 1))
                try append(part)
                ends.append(steps.count)
                try append(.jump(0))
                steps[split] = .split(split + 1, steps.count)
            }
            if let last = parts.last { try append(last) }
            for end in ends { steps[end] = .jump(steps.count) }
        case .group(let part, let number):
            guard rules.capturesGroups else { return try append(part) }
            try append(.mark(2 * number))
            try append(part)
            try append(.mark(2 * number + 1))
        case .repeated(let part, let least, let most, let isLazy):
            for _ in 0..<least { try append(part) }
            if let most {
                var splits: [Int] = []
                for _ in least..<most {
                    splits.append(steps.count)
                    try append(.jump(0))
                    try append(part)
                }
                for split in splits { steps[split] = choice(from: split, isLazy) }
            } else {
                let split = steps.count
                try append(.jump(0))
                try append(part)
                try append(.jump(split))
                steps[split] = choice(from: split, isLazy)
            }
        }
    }

    /// Whether to take the part behind the step once more, or to go on.
    private func choice(from split: Int, _ isLazy: Bool) -> RegularExpression.Step {
        isLazy ? .split(steps.count, split + 1) : .split(split + 1, steps.count)
    }

    private mutating func append(_ step: RegularExpression.Step) throws(Failure) {
        guard steps.count < rules.steps else { throw Self.tooLarge }
        steps.append(step)
    }

    private static let tooLarge = Failure(description: "the regular expression is too large")
}
